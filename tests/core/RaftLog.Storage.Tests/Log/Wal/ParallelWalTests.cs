using RaftLog.Simulation;
using RaftLog.Storage.Log.Wal;
using RaftLog.Storage.Node;

namespace RaftLog.Storage.Tests.Log.Wal;

/// <summary>The parts of the WAL's work that several flusher threads share.</summary>
public sealed class ParallelWalTests : IDisposable
{
    private const int Threads = 4;
    private const int RingBytes = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly Flusher _flusher = new(Threads);
    private readonly CountdownEvent _arrivals = new(Threads);

    [Fact]
    public void A_replay_fsyncs_several_segments_at_once()
    {
        var node = new WalNode(new SimulatedDisk(1), RingBytes);
        LogHarness[] logs = [.. Enumerable.Range(0, 2 * Threads).Select(node.Create)];
        node.Append(logs);
        var disk = node.DiskAfterPowerCut();
        disk.BeforeFileCall = MeetAt(DiskOperation.SyncData);

        var restarted = new WalNode(disk, RingBytes, _flusher, Threads);

        Assert.True(_arrivals.IsSet);
        restarted.AssertDurable(logs);
    }

    [Fact]
    public async Task A_checkpoint_fsyncs_several_segments_at_once()
    {
        var (node, logs) = await StartAsync(2 * Threads);
        await AppendAsync(logs);
        node.Disk.BeforeFileCall = MeetAt(DiskOperation.SyncData);

        node.Checkpoint();

        Assert.True(_arrivals.IsSet);
        Assert.Equal(0, node.Wal.UsedBytes);
        node.AssertDurable(logs);
    }

    [Fact]
    public async Task A_commit_of_many_logs_is_written_by_several_threads_and_has_one_fsync()
    {
        var (node, logs) = await StartAsync(Threads * GroupCommitter.LogsPerPartMin);
        var (meet, syncs) = (MeetAt(DiskOperation.Write), 0);
        node.Disk.BeforeFileCall = (operation, path) =>
        {
            meet(operation, path);
            if (operation == DiskOperation.SyncData)
                Interlocked.Increment(ref syncs);
        };

        await AppendAsync(logs);

        Assert.True(_arrivals.IsSet);
        Assert.Equal(1, syncs);
        node.AssertDurable(logs);
    }

    [Fact]
    public async Task Concurrent_commits_truncations_and_rolls_of_many_logs_lose_nothing()
    {
        var (node, logs) = await StartAsync(Threads * GroupCommitter.LogsPerPartMin, ringBytes: 64 << 10);

        for (var term = 2; term < 30; term++)
        {
            foreach (var log in logs.Where((_, i) => (i + term) % 7 == 0))
                log.Roll();
            foreach (var log in logs.Where((_, i) => (i + term) % 5 == 0))
            {
                log.AppendData(term - 1);
                log.Log.WriteAppended();
                log.Log.TruncateFrom(log.Log.LastIndex);
            }

            await AppendAsync(logs, term);
        }

        node.AssertDurable(logs);
    }

    public void Dispose()
    {
        _flusher.Dispose();
        _arrivals.Dispose();
    }

    private static Task AppendAsync(LogHarness[] logs, int term = 1)
    {
        // The batch starts the commit once all logs are queued.
        using (Primitives.SendBatch.Begin())
        {
            foreach (var log in logs)
            {
                log.AppendData(term);
                log.Log.WriteAppended();
            }
        }

        return Task.WhenAll(logs.Select(static log => log.ReachedAsync(log.Log.LastIndex.Value, Timeout)));
    }

    /// <summary>Restarts a node with the real flusher, so that no flush is running when the test begins.</summary>
    private async Task<(WalNode Node, LogHarness[] Logs)> StartAsync(int count, int ringBytes = RingBytes)
    {
        var first = new WalNode(new SimulatedDisk(1), ringBytes);
        for (var i = 0; i < count; i++)
            first.Create(i);
        var node = await Task.Run(() => new WalNode(first.DiskAfterPowerCut(), ringBytes, _flusher, Threads));
        return (node, [.. Enumerable.Range(0, count).Select(node.Open)]);
    }

    /// <summary>Holds up an operation on segment files until all threads are in it.</summary>
    private Action<DiskOperation, string> MeetAt(DiskOperation awaited) =>
        (operation, path) =>
        {
            if (operation != awaited || !path.EndsWith(".log", StringComparison.Ordinal) || _arrivals.IsSet)
                return;
            _arrivals.Signal();
            Assert.True(_arrivals.Wait(Timeout));
        };
}
