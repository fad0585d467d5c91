"""Assembles image archives from packages of Debian and conda-forge. It needs root.

Packages are only unpacked. A build script does what their installation scripts would do.
"""

import hashlib
import io
import json
import shutil
import subprocess
import tarfile
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

RELEASE = "trixie"
PATH = "/usr/local/bin:/usr/sbin:/usr/bin:/opt/conda/bin"
UNUSED = [f"usr/share/{it}" for it in ("doc", "info", "locale", "man")] + ["opt/conda/include"]
# Runs the script $1 in the root $0, without a network.
ENTER = f"""
for device in null zero random urandom; do
    touch "$0/dev/$device"
    mount --bind /dev/$device "$0/dev/$device"
done
mount -t proc proc "$0/proc"
exec env -i HOME=/tmp PATH={PATH} chroot "$0" sh -ec "$1"
"""


@dataclass
class Recipe:
    debian: str
    conda: str
    build: str


BASE = Recipe(
    debian="base-files base-passwd bash coreutils curl dash findutils grep hostname libc-bin mawk "
    "ncurses-base netbase passwd sed util-linux",
    conda="",
    build="""
        cp /usr/share/base-passwd/passwd.master /etc/passwd
        cp /usr/share/base-passwd/group.master /etc/group
        cp /usr/share/libc-bin/nsswitch.conf /etc
        ln -s mawk /usr/bin/awk
        rm -rf /var/run /var/lock
        mkdir -p /run/lock /srv /usr/local/bin
        ln -s /run /run/lock /var
    """,
)


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


def add_text(tar: tarfile.TarFile, name: str, text: str) -> None:
    entry = tarfile.TarInfo(name.lstrip("/"))
    entry.size = len(text.encode())
    entry.mode = 0o755 if text.startswith("#!") else 0o644
    tar.addfile(entry, io.BytesIO(text.encode()))


def digest(path: Path) -> str:
    with path.open("rb") as file:
        return "sha256:" + hashlib.file_digest(file, "sha256").hexdigest()


def change_times(root: Path) -> dict[Path, int]:
    return {path: path.lstat().st_ctime_ns for path in root.rglob("*")}


class Builder:
    def __init__(self, work: Path) -> None:
        self.apt = work / "apt"
        self.base = work / "base"
        for name in ("lists", "archives"):
            (self.apt / name / "partial").mkdir(parents=True, exist_ok=True)
        (self.apt / "sources.list").write_text(f"deb http://deb.debian.org/debian {RELEASE} main\n")
        (self.apt / "status").touch()
        self.updated = False
        self.in_base: dict[str, str] = {}
        self.in_base = self.layer(self.base, BASE)

    def apt_get(self, *arguments: str) -> str:
        options = [
            f"Dir::Etc::SourceList={self.apt}/sources.list",
            "Dir::Etc::SourceParts=-",
            f"Dir::State::Lists={self.apt}/lists",
            f"Dir::State::Status={self.apt}/status",
            f"Dir::Cache={self.apt}",
            "Dir::Cache::pkgcache=packages.bin",
            "APT::Install-Recommends=false",
        ]
        return output("apt-get", "-qq", *(f"-o{it}" for it in options), *arguments)

    def from_debian(self, root: Path, packages: list[str]) -> dict[str, str]:
        if not self.updated:
            self.apt_get("update")
            self.updated = True
        self.apt_get("install", "--download-only", *packages)
        plan = map(str.split, self.apt_get("install", "--simulate", *packages).splitlines())
        versions = {words[1]: words[2].lstrip("(") for words in plan if words[:1] == ["Inst"]}
        for file in sorted(self.apt.glob("archives/*.deb")):
            name, version, _ = unquote(file.name).split("_")
            if versions.get(name) == version and name not in self.in_base:
                unpack = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink -C "$1"'
                output("bash", "-o", "pipefail", "-c", unpack, file, root)
        return versions

    def from_conda_forge(self, root: Path, packages: list[str]) -> dict[str, str]:
        options = ["--yes", "--quiet", "--channel=conda-forge", "--relocate-prefix=/opt/conda"]
        output("micromamba", "create", *options, f"--prefix={root}/opt/conda", *packages)
        names = (it.stem.rsplit("-", 2) for it in root.glob("opt/conda/conda-meta/*.json"))
        return {name: version for name, version, _ in names}

    def layer(self, folder: Path, recipe: Recipe) -> dict[str, str]:
        """Writes `layer.tar`, unless the recipe is unchanged. Returns each package's version."""
        root, record = folder / "root", folder / "layer.json"
        key = repr((RELEASE, BASE, recipe))
        if record.exists() and key in (built := json.loads(record.read_text())):
            return dict(built[key])
        record.unlink(missing_ok=True)
        shutil.rmtree(root, ignore_errors=True)
        root.mkdir(parents=True)
        if recipe is not BASE:
            output("tar", "-xf", self.base / "layer.tar", "--numeric-owner", "-C", root)
        before = change_times(root)
        versions: dict[str, str] = {}
        if recipe.debian:
            versions |= self.from_debian(root, recipe.debian.split())
        if recipe.conda:
            versions |= self.from_conda_forge(root, recipe.conda.split())
        script = f"""exec >&2
            ldconfig
            if [ -x /usr/bin/python3 ]; then python3 -m compileall -qq /usr/lib/python3* || :; fi
            {recipe.build}"""
        output("unshare", "--mount", "--net", "--pid", "--fork", "sh", "-ec", ENTER, root, script)
        output("rm", "-rf", *(root / it for it in UNUSED), *root.glob("dev/*"), *root.glob("tmp/*"))
        with tarfile.open(folder / "layer.tar", "w", format=tarfile.GNU_FORMAT) as tar:
            for path, time in sorted(change_times(root).items()):
                if before.get(path) != time:
                    tar.add(path, path.relative_to(root), recursive=False)
        shutil.rmtree(root)
        record.write_text(json.dumps({key: versions}))
        return versions

    def archive(self, folder: Path, files: dict[str, str], variables: dict[str, str]) -> None:
        """Writes `images.tar`: the base, the folder's layer and the files, named as the folder."""
        with tarfile.open(folder / "files.tar", "w") as tar:
            for name, text in files.items():
                add_text(tar, name, text)
        layers = [self.base / "layer.tar", folder / "layer.tar", folder / "files.tar"]
        environment = [f"{name}={value}" for name, value in ({"PATH": PATH} | variables).items()]
        config = json.dumps(
            {
                "architecture": "amd64",
                "os": "linux",
                "rootfs": {"type": "layers", "diff_ids": [digest(it) for it in layers]},
                "config": {"Env": environment, "WorkingDir": "/srv"},
            }
        )
        config_name = hashlib.sha256(config.encode()).hexdigest() + ".json"
        names = [f"{number}.tar" for number in range(len(layers))]
        manifest = {"Config": config_name, "RepoTags": [f"{folder.name}:latest"], "Layers": names}
        with tarfile.open(folder / "images.tar", "w") as tar:
            for layer, name in zip(layers, names, strict=True):
                tar.add(layer, name)
            add_text(tar, config_name, config)
            add_text(tar, "manifest.json", json.dumps([manifest]))
