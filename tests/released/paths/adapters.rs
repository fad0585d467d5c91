//! The public paths that commit 432139ae added with the features `tokio` and `sans-io`.

exists!(splitbrain::sans_io: Io Library SansIo Sent Stored);
exists!(splitbrain::tokio: difference publish);
exists!(splitbrain::tokio::fs: DirBuilder canonicalize hard_link symlink_metadata);
exists!(splitbrain::tokio::net: TcpSocket);
exists!(splitbrain::tokio::net::tcp: ReuniteError);
