using RaftLog.Primitives;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;
using RaftLog.Storage.Log;
using RaftLog.Storage.Log.Maintenance;
using RaftLog.Storage.Node;

namespace RaftLog.Fuzz.Targets;

/// <summary>A log directory and its expected contents.</summary>
/// <param name="Files">The folder.</param>
/// <param name="Group">
/// The log's Raft group. Unique per case, so that another case's files are never valid here.
/// </param>
/// <param name="Options">The options that the log was written with.</param>
/// <param name="Checkpoint">The log's checkpoint after a clean shutdown; null after a kill.</param>
/// <param name="Entries">A description of each entry in the final log, by index.</param>
/// <param name="Snapshots">The states that snapshots were taken of, in hex.</param>
internal sealed record SegmentCase(
    Dictionary<string, byte[]> Files,
    RaftGroupId Group,
    LogOptions Options,
    LogCheckpoint? Checkpoint,
    Dictionary<long, string> Entries,
    HashSet<string> Snapshots
)
{
    private const int Cases = 48;

    /// <summary>Maps each entry's index to the next entry's index. A gap spans several indexes.</summary>
    public Dictionary<long, long> NextIndexes { get; private init; } = [];

    public static SegmentCase[] CreateAll(ulong seed)
    {
        var cases = new SegmentCase[Cases];
        var random = new FuzzRandom();
        for (var i = 0; i < cases.Length; i++)
        {
            random.Begin(seed, i);
            cases[i] = Create(LogHarness.Group with { Partition = i }, random);
        }

        return cases;
    }

    private static SegmentCase Create(RaftGroupId group, FuzzRandom random)
    {
        var disk = new MemoryDisk();
        var options = random.OneIn(3) ? new LogOptions { IndexIntervalBytes = 256 } : LogHarness.SmallSegments;
        var harness = new LogHarness(disk, options, group: group);
        var log = harness.Log;
        var snapshots = new HashSet<string>();
        var term = 1;
        harness.AppendConfiguration(term, 1, 2, 3);
        for (var steps = random.Between(3, 40); steps > 0; steps--)
        {
            if (random.OneIn(6))
                term++;
            switch (random.Next(12))
            {
                case 0:
                    harness.AppendNoOp(term);
                    break;
                case 1:
                    harness.AppendCommand(term, (byte)steps, 9);
                    break;
                case 2:
                    harness.AppendConfiguration(term, (byte)steps);
                    break;
                case 3 or 4:
                    harness.Flush();
                    break;
                case 5 when log.LastIndex >= log.SegmentBoundaries[^1].FirstIndex:
                    byte[] state = [(byte)steps, (byte)random.Next(256), (byte)random.Next(256)];
                    snapshots.Add(Convert.ToHexString(state));
                    harness.Roll(state);
                    break;
                case 6 when random.OneIn(3) && log.LastIndex > log.SegmentBoundaries[^1].FirstIndex:
                    log.TruncateFrom(log.LastIndex);
                    term++;
                    break;
                case 7 when log.SegmentBoundaries.Length > 1:
                    log.TrimTo(log.SegmentBoundaries[1].FirstIndex);
                    break;
                default:
                    harness.AppendData(
                        term,
                        random.Between(1, 5),
                        random.Next(300),
                        1000 + steps,
                        (byte)random.Next(256)
                    );
                    break;
            }
        }

        harness.Flush();
        if (random.OneIn(3))
            Compact(log, random);
        var entries = new Dictionary<long, string>();
        log.Replay(log.FirstIndex, (in entry, payload) =>
            entries[entry.Index.Value] = LogHarness.Describe(entry, payload)
        );
        var next = new Dictionary<long, long>();
        log.Replay(log.FirstIndex, (in entry, _) => next[entry.Index.Value] = entry.LastIndex.Value + 1);
        var checkpoint = random.OneIn(2) ? log.Close() : null;
        return new SegmentCase(
            FileImage.Take(disk, LogHarness.Directory),
            group,
            options,
            checkpoint,
            entries,
            snapshots
        )
        {
            NextIndexes = next,
        };
    }

    private static void Compact(PartitionLog log, FuzzRandom random)
    {
        using var pass = log.Rewriter.Begin(
            log.FirstIndex,
            log.Rewriter.RewritableEnd(log.LastIndex),
            (in _, _, out replacement) =>
            {
                replacement = default;
                return random.OneIn(2) ? EntryAction.Drop : EntryAction.Keep;
            }
        );
        while (pass.Step(long.MaxValue) == RewriteStatus.More)
            continue;
    }
}
