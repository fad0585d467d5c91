# shellcheck shell=bash disable=SC2154
# Each function installs packages into a folder of `target/tools`, unless it exists. They need `.ci/common`.

# Arguments: the folder, a release of Debian, and packages. It unpacks them without their dependencies.
from_debian_release() (
    [ -d "$tools/$1" ] && return
    scratch=$(mktemp -d)
    trap 'rm -r "$scratch"' EXIT
    cd "$scratch" || exit
    mkdir -p lists/partial "$tools"
    echo "deb http://deb.debian.org/debian $2 main" > sources.list
    options=(-qq -o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=-)
    options+=(-o "Dir::State::Lists=$PWD/lists" -o Dir::State::Status=/dev/null -o "Dir::Cache=$PWD")
    apt-get "${options[@]}" update
    apt-get "${options[@]}" download "${@:3}"
    for package in ./*.deb; do dpkg --extract "$package" "$tools/$1"; done
)

# The folder is for the PYTHONPATH of Debian's Python.
from_pypi() {
    [ -d "$tools/$1" ] && return
    from_debian python3-pip
    /usr/bin/python3 -m pip install --quiet --no-warn-conflicts --root-user-action=ignore --target "$tools/$1" "${@:2}"
}

from_npm() {
    [ -d "$tools/$1/node_modules" ] && return
    npm install --prefix "$tools/$1" --omit=optional --ignore-scripts --no-audit --no-fund --loglevel=error "${@:2}" >&2
}

# Puts a Python on the PATH that has the libraries for NATS, MongoDB and Valkey.
with_clients() {
    from_debian python3-venv
    [ -d "$tools/clients" ] || /usr/bin/python3 -m venv "$tools/clients"
    "$tools/clients/bin/pip" install --quiet 'nats-py==2.17.*' 'pymongo==4.20.*' 'valkey==6.2.*'
    PATH=$tools/clients/bin:$PATH
}

# The argument is a release of Debian.
with_nats() {
    with_clients
    from_debian_release "nats-$1" "$1" nats-server
    PATH=$tools/nats-$1/usr/sbin:$PATH
}
