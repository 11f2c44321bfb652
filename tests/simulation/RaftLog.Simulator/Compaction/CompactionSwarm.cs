using RaftLog.Records;
using RaftLog.Replication;
using RaftLog.Replication.Settings;
using RaftLog.Simulation;

namespace RaftLog.Simulator.Compaction;

/// <summary>
/// Random compaction settings for a seed: few keys, tombstones that expire in seconds, tiny offset maps, and steps of
/// one entry.
/// </summary>
internal sealed class CompactionSwarm(DeterministicRandom random)
{
    private readonly int _keys = 2 + random.Next(random.Chance(0.3) ? 10 : 150);
    private readonly int _maintenanceMs = 150 + random.Next(600);

    private readonly CompactionSettings _settings = new()
    {
        DeleteRetentionMs = random.Chance(0.5) ? 0 : random.Next(2000),
        MaxLagMs = 300 + random.Next(4000),
        MinDirtyRatio = random.Next(60) / 100.0,
    };

    private readonly CleanerOptions _cleaner = new()
    {
        Interval = TimeSpan.Zero,
        KeyMapBytes = random.Chance(0.3) ? 400 + random.Next(1000) : 1 << 16,
        StepBytes = random.Chance(0.3) ? 200 + random.Next(2000) : 1 << 20,
        BytesPerSecond = random.Chance(0.3) ? 20_000 + random.Next(200_000) : double.MaxValue,
    };

    internal ReplicationOptions Apply(ReplicationOptions options) =>
        options with
        {
            MaintenanceInterval = TimeSpan.FromMilliseconds(_maintenanceMs),
            Cleaner = _cleaner,
        };

    /// <summary>
    /// Enables compaction and disables retention, which trims stand in for. After a clock jump, retention would delete
    /// segments of gaps that no trim covered.
    /// </summary>
    internal PartitionSettings Apply(PartitionSettings settings) =>
        settings with
        {
            Compaction = _settings,
            DeletesOldSegments = false,
        };

    /// <summary>Appends a keyed record, 25% of the time a tombstone. A retry generates the same record.</summary>
    internal void Append(RecordBatchBuilder batch, long timestampMs, ReadOnlySpan<byte> value)
    {
        var choice = new DeterministicRandom((ulong)((timestampMs * 4) + batch.Count));
        byte[] key = [(byte)choice.Next(_keys)];
        batch.Append(timestampMs, key, choice.Chance(0.25) ? NullableBytes.Null : new NullableBytes(value));
    }
}
