//! The public paths of the feature `tokio` in commit 6966a68e.

exists!(splitbrain::tokio: App Call Client DEFAULT_FAULTS Message Node Refused Request Result Tokio claim claim_members
    claim_quorums fs net);
exists!(splitbrain::tokio::fs: DirEntry File FileType Metadata OpenOptions ReadDir copy create_dir create_dir_all
    metadata read read_dir read_to_string remove_dir remove_dir_all remove_file rename try_exists write);
exists!(splitbrain::tokio::net: TcpListener TcpStream ToSocketAddrs UdpSocket lookup_host tcp);
exists!(splitbrain::tokio::net::tcp: OwnedReadHalf OwnedWriteHalf ReadHalf WriteHalf);
