using System.Diagnostics;
using System.Globalization;
using RaftLog.LoadGenerator.Measuring;
using RaftLog.Records;
using RaftLog.Replication.Writing;

namespace RaftLog.LoadGenerator.RaftLayer;

/// <summary>
/// Runs three replicas of one Raft group in this process, each with its own storage and connections. One thread keeps a
/// number of proposals outstanding. An entry counts once committed, that is, fsynced by two replicas. The output format
/// matches SOFAJRaft's benchmark.
/// </summary>
internal static class LayerProgram
{
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan ElectMax = TimeSpan.FromSeconds(30);

    internal static async Task<int> RunAsync(string root, int bytes, int outstanding, TimeSpan duration)
    {
        var replicas = new List<LayerReplica>();
        for (var node = 1; node <= 3; node++)
            replicas.Add(
                await LayerReplica.StartAsync(node, Path.Combine(root, node.ToString(CultureInfo.InvariantCulture)))
            );
        foreach (var replica in replicas)
            replica.Join(replicas);
        var clock = Stopwatch.StartNew();
        LayerReplica? leader;
        while ((leader = replicas.Find(static r => r.Partition.Status.CanServe)) is null)
        {
            if (clock.Elapsed > ElectMax)
                throw new TimeoutException("Nobody was elected.");
            await Task.Delay(10);
        }

        var batch = new RecordBatchBuilder()
            .Append(RecordBatchHeader.NoTimestamp, NullableBytes.Null, new byte[bytes])
            .ToArray();
        using var proposer = new Proposer(leader, batch, outstanding);
        proposer.Run(WarmUp);
        var cpu = Environment.CpuUsage.TotalTime;
        clock.Restart();
        var (entries, latencies) = proposer.Run(duration);
        var seconds = clock.Elapsed.TotalSeconds;
        var used = Environment.CpuUsage.TotalTime - cpu;
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"RaftLog: groups 1, {bytes} B, {outstanding} outstanding: {entries / seconds:F0} entries/s, {entries / seconds * bytes / 1e6:F1} MB/s, ms p50 {latencies.P50Ms:F2} p99 {latencies.P99Ms:F2}, {used.TotalMicroseconds / entries:F1} CPU us/entry, failed {proposer.Failed}"
            )
        );
        foreach (var replica in replicas)
            await replica.DisposeAsync();
        return proposer.Failed == 0 ? 0 : 1;
    }

    /// <summary>
    /// Proposes on one thread; commit callbacks run on others. To keep wake-ups out of the measurement, the thread
    /// wakes only after an eighth of the outstanding limit has committed.
    /// </summary>
    private sealed class Proposer(LayerReplica leader, byte[] batch, int outstanding) : IProduceObserver, IDisposable
    {
        private readonly SemaphoreSlim _wake = new(0);
        private readonly long[] _proposedAt = new long[outstanding];
        private readonly Lock _counting = new();
        private Latencies _latencies = new();
        private long _proposed;
        private long _committed;
        private long _wakeAt;
        private long _failed;

        public void Dispose() => _wake.Dispose();

        internal long Failed => Interlocked.Read(ref _failed);

        internal (long Entries, LatencySummary Latencies) Run(TimeSpan duration)
        {
            lock (_counting)
                _latencies = new Latencies();
            var before = _proposed;
            var until = Stopwatch.GetTimestamp() + (long)(duration.TotalSeconds * Stopwatch.Frequency);
            while (Stopwatch.GetTimestamp() < until)
            {
                if (_proposed - Interlocked.Read(ref _committed) == outstanding)
                    AwaitCommitted(_proposed - outstanding + Math.Max(1, outstanding / 8));
                var slot = (int)(_proposed++ % outstanding);
                _proposedAt[slot] = Stopwatch.GetTimestamp();
                leader.Partition.Produce(
                    new ProducedBatch
                    {
                        Payload = leader.Payloads.Copy(batch),
                        RecordSpan = 1,
                        ProducerId = -1,
                        ProducerEpoch = -1,
                        BaseSequence = -1,
                    },
                    AckLevel.Quorum,
                    this,
                    slot
                );
            }

            AwaitCommitted(_proposed);
            lock (_counting)
                return (_proposed - before, LatencySummary.Of(_latencies.Histogram)!);
        }

        /// <inheritdoc/>
        public void Produced(int slot, in ProduceOutcome outcome)
        {
            if (outcome.Status != ProduceStatus.Ok)
                Interlocked.Increment(ref _failed);
            lock (_counting)
                _latencies.RecordSince(_proposedAt[slot]);
            if (Interlocked.Increment(ref _committed) == Interlocked.Read(ref _wakeAt))
                _wake.Release();
        }

        public bool IsAwaited(int slot) => true;

        public void Paused(int slot, bool isPaused)
        {
            // The number of outstanding batches is fixed.
        }

        private void AwaitCommitted(long entries)
        {
            Interlocked.Exchange(ref _wakeAt, entries);
            while (Interlocked.Read(ref _committed) < entries)
                _wake.Wait();
        }
    }
}
