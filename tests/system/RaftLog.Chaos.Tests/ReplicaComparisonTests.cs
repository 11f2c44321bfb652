using RaftLog.Chaos.Replicas;
using RaftLog.Primitives;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Caching;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Node;

namespace RaftLog.Chaos.Tests;

/// <summary>The offline comparison, on files that the broker's own log wrote.</summary>
public sealed class ReplicaComparisonTests : IDisposable
{
    private const string Folder = "orders-0.x";
    private static readonly RaftGroupId Group = new(new Guid("11111111-2222-3333-4444-555555555555"), 0);

    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("raftlog-compare-");

    public void Dispose() => _work.Delete(recursive: true);

    [Fact]
    public void Equal_logs_are_equal_however_they_were_flushed()
    {
        string[] replicas =
        [
            Replica("a", 20, flushEvery: 1),
            Replica("b", 20, flushEvery: 7),
            Replica("c", 20, flushEvery: 20),
        ];

        var comparison = ReplicaComparison.Of(replicas);

        Assert.Empty(comparison.Differences);
        Assert.Equal((1, 3, 60L), (comparison.Partitions, comparison.Replicas, comparison.Entries));
    }

    [Fact]
    public void Logs_of_several_segments_are_read_to_their_end()
    {
        string[] replicas = [Replica("a", 20, rollAfter: 10), Replica("b", 20, rollAfter: 10)];

        var comparison = ReplicaComparison.Of(replicas);

        Assert.Empty(comparison.Differences);
        Assert.Equal(40, comparison.Entries);
        Assert.Equal(2, Directory.GetFiles(Path.Combine(replicas[0], Folder), "*.log").Length);
    }

    [Fact]
    public void Compacted_logs_are_equal_regardless_of_gap_boundaries() =>
        Assert.Empty(
            ReplicaComparison
                .Of([Replica("a", 20, rollAfter: 5, droppedUpTo: 12), Replica("b", 20, rollAfter: 9, droppedUpTo: 12)])
                .Differences
        );

    [Fact]
    public void An_entry_compacted_away_on_only_one_replica_is_a_difference() =>
        Differ("index 13", Replica("a", 20, droppedUpTo: 12), Replica("b", 20, droppedUpTo: 13));

    [Fact]
    public void A_payload_mismatch_is_a_difference() => Differ("index 13", Replica("a", 20), Replica("b", 20, odd: 13));

    [Fact]
    public void A_missing_entry_is_a_difference() => Differ("ends with", Replica("a", 20), Replica("b", 19));

    [Fact]
    public void A_replica_without_entries_is_a_difference() => Differ("0 entries", Replica("a", 20), Replica("b", 0));

    [Fact]
    public void A_flipped_bit_is_a_difference()
    {
        string[] replicas = [Replica("a", 20), Replica("b", 20)];
        var file = Directory.GetFiles(Path.Combine(replicas[1], Folder), "*.log").Single();
        var bytes = File.ReadAllBytes(file);
        bytes[400] ^= 1;
        File.WriteAllBytes(file, bytes);

        Differ("ends with", replicas);
    }

    [Fact]
    public void Corruption_before_the_last_segment_is_reported()
    {
        string[] replicas = [Replica("a", 20, rollAfter: 10), Replica("b", 20, rollAfter: 10)];
        var file = Directory.GetFiles(Path.Combine(replicas[1], Folder), "*.log").Order().First();
        using (var stream = File.OpenWrite(file))
            stream.SetLength(stream.Length - 1);

        Differ("more segments follow", replicas);
    }

    [Fact]
    public void Deleted_replicas_do_not_count()
    {
        string[] replicas = [Replica("a", 20), Replica("b", 20)];
        Directory.CreateDirectory(Path.Combine(replicas[1], "trash"));

        Assert.True(ReplicaComparison.Of(replicas).IsEqual);
        Assert.Equal(
            0,
            ReplicaComparison
                .Of(replicas, static name => name.StartsWith("other-", StringComparison.Ordinal))
                .Partitions
        );
    }

    private static void Differ(string told, params string[] replicas)
    {
        var comparison = ReplicaComparison.Of(replicas);

        Assert.False(comparison.IsEqual);
        Assert.Contains(comparison.Differences, d => d.Contains(told, StringComparison.Ordinal));
    }

    private string Replica(
        string name,
        int entries,
        int flushEvery = 5,
        int rollAfter = 0,
        int odd = 0,
        int droppedUpTo = 0
    )
    {
        var root = Path.Combine(_work.FullName, name);
        var disk = new PosixDisk(root);
        disk.CreateDirectory(Folder);
        var pool = new PayloadPool();
        var log = PartitionLog
            .Open(
                disk,
                Folder,
                Group,
                new LogOptions(),
                null,
                new LogServices(new StubFlushScheduler(), pool, new TailCacheBudget(1 << 20))
            )
            .Log;
        for (var i = 1; i <= entries; i++)
        {
            log.Append([Entry(log, pool, i == odd ? "odd" : $"entry {i}")]);
            if (i == rollAfter)
                log.Roll(Array.Empty<byte>(), null, 1);
            if (i % flushEvery == 0 || i == entries)
                Flush(log);
        }

        if (droppedUpTo > 0)
            Drop(log, droppedUpTo);
        log.Close();
        return root;
    }

    /// <summary>Compacts each segment in a separate pass, so that no segments are merged.</summary>
    private static void Drop(PartitionLog log, int last)
    {
        log.Roll(Array.Empty<byte>(), null, 1);
        Flush(log);
        var segments = log.SegmentBoundaries;
        foreach (var (segment, next) in segments.Zip(segments.Skip(1)))
        {
            using var pass = log.Rewriter.Begin(segment.FirstIndex, next.FirstIndex, (in entry, _, out replacement) =>
            {
                replacement = default;
                return entry.Index.Value <= last ? EntryAction.Drop : EntryAction.Keep;
            });
            Assert.Equal(RewriteStatus.Done, pass.Step(long.MaxValue));
        }
    }

    private static LogEntry Entry(PartitionLog log, PayloadPool pool, string text) =>
        new()
        {
            Kind = EntryKind.Command,
            Index = log.LastIndex + 1,
            Term = new Term(3),
            BaseOffset = log.EndOffset,
            IndexSpan = 1,
            RecordSpan = 0,
            AppendTimeMs = 1,
            Payload = pool.Copy(System.Text.Encoding.ASCII.GetBytes(text)),
        };

    private static void Flush(PartitionLog log)
    {
        while (log.Flush()) { }
    }

    private sealed class StubFlushScheduler : IFlushScheduler
    {
        public long FlushBytesMax => IFlushScheduler.FlushBytesLimit;

        public void Schedule(IFlushable flushable)
        {
            // The test flushes.
        }
    }
}
