using static RaftLog.Server.Configuration.Keys<RaftLog.Server.Configuration.StorageOptions>;

namespace RaftLog.Server.Configuration;

/// <summary>The keys of <c>storage</c>.</summary>
internal static class StorageKeys
{
    internal static SectionKey<BrokerOptions, StorageOptions> Section() =>
        new(
            "storage",
            o => o.Storage,
            "How the disk is used.",
            [
                Key(
                    "minFreeDisk",
                    new Size(0, 1L << 50),
                    o => o.MinFreeDisk,
                    (o, v) => o.MinFreeDisk = v,
                    "A disk with less free space than this is full. A partition that cannot commit without a full disk rejects produce requests with a retriable error until there is room again. The limit is never more than 5 % of the filesystem. The same amount, up to 64 MiB, is preallocated for freeing a full disk."
                ),
                Key(
                    "slowDiskThreshold",
                    new Duration(TimeSpan.Zero, TimeSpan.FromHours(1)),
                    o => o.SlowDiskThreshold,
                    (o, v) => o.SlowDiskThreshold = v,
                    "The disk counts as slow once a write has waited this long. If most other brokers' disks are much faster, the broker becomes unready and transfers its partitions and the controller role. 0 disables the check and its write once a second."
                ),
                Key(
                    "walSize",
                    new Optional<long>(new Size(0, 1L << 30)),
                    o => o.WalSize,
                    (o, v) => o.WalSize = v,
                    "The size of the write-ahead log, which makes small appends of all partitions durable with one fsync. 0 disables it; the minimum is otherwise 256 KiB. It is created only while eight times its size is free. Null means 64 MiB, at most 1/64 of the volume, created after the first 1,000 small appends."
                ),
                Flag(
                    "fairSyncs",
                    o => o.FairSyncs,
                    (o, v) => o.FairSyncs = v,
                    "Keeps the queue of the disk short, so that small writes do not wait behind the backlogs of busy partitions. It costs about a tenth of the peak throughput, and more on a disk whose fsyncs take over 20 ms."
                ),
                Key(
                    "fairSyncDelay",
                    new Duration(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(200)),
                    o => o.FairSyncDelay,
                    (o, v) => o.FairSyncDelay = v,
                    "The work that busy partitions may queue at the disk with fairSyncs. A shorter time lowers the latency of other writes, and can lower the peak throughput."
                ),
                Flag(
                    "directIo",
                    o => o.DirectIo,
                    (o, v) => o.DirectIo = v,
                    "On Linux, the write-ahead log, the large appends of followers and the scrub bypass the page cache (O_DIRECT), which saves CPU time. Durability is the same. A file system without direct I/O gets buffered I/O."
                ),
                Key(
                    "flushThreads",
                    new Optional<int>(new WholeNumber(2, 1024)),
                    o => o.FlushThreads,
                    (o, v) => o.FlushThreads = v,
                    "The threads that write and fsync logs, and so the number of concurrent fsyncs. As many further threads open logs at startup. More threads help on a disk with slow fsyncs. Null means four per CPU, from 4 to 64; a small memory budget lowers it."
                ),
                Key(
                    "readThreads",
                    new Optional<int>(new WholeNumber(2, 1024)),
                    o => o.ReadThreads,
                    (o, v) => o.ReadThreads = v,
                    "The threads that read and delete segments. Null means two per CPU, from 4 to 64; a small memory budget lowers it."
                ),
                .. Scrub(),
            ]
        );

    private static ConfigKey<StorageOptions>[] Scrub() =>
        [
            Key(
                "scrubRate",
                new Size(0, 1L << 40),
                o => o.ScrubRate,
                (o, v) => o.ScrubRate = v,
                "The bytes per second that the background scrub may read, for the whole broker. The scrub checks the CRCs of all stored segments, so that corruption is repaired before a client needs the data. 0 disables it."
            ),
            Key(
                "scrubInterval",
                new Duration(TimeSpan.FromSeconds(1), TimeSpan.FromDays(30)),
                o => o.ScrubInterval,
                (o, v) => o.ScrubInterval = v,
                "The longest pause between two passes of the background scrub. Up to this limit, the pause is 100 times the duration of a pass, and at least a minute."
            ),
        ];
}
