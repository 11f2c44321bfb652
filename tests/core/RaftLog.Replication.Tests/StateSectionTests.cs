using System.Buffers;
using CsCheck;
using RaftLog.Records;
using RaftLog.Replication.Mirroring;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Producers;
using RaftLog.Replication.Shares;
using RaftLog.Replication.State;
using RaftLog.Replication.Tests.Transactions;
using RaftLog.Replication.Tiering;
using RaftLog.Replication.Transactions;

namespace RaftLog.Replication.Tests;

/// <summary>The properties that every <see cref="IStateSection"/> must have, on generated logs.</summary>
public sealed class StateSectionTests
{
    private const int Entries = 60;

    private static readonly Gen<List<Entry>> Logs = Gen.Int.Select(static seed => Generate(new Random(seed)));

    [Fact]
    public void The_generated_logs_exercise_every_section()
    {
        var state = Replay(NewState(), Generate(new Random(1)));

        Assert.All(state.Sections.Zip(NewState().Sections), static pair =>
            Assert.NotEqual(BytesOf(pair.Second), BytesOf(pair.First))
        );
    }

    [Fact]
    public void No_two_sections_claim_a_command_type_or_a_tag()
    {
        var rules = NewState().Sections.Select(static section => section.Rules).ToList();

        Assert.Distinct(rules.Select(static each => each.CommandType).OfType<byte>());
        Assert.Distinct(rules.SelectMany(static each => each.Tags));
    }

    [Fact]
    public void A_snapshot_and_the_later_entries_give_the_same_state_as_all_entries() =>
        Gen.Select(Logs, Logs, Gen.Int[0, Entries])
            .ForAll(
                static (log, abandoned, cut) =>
                {
                    var snapshot = new ArrayBufferWriter<byte>();
                    Replay(NewState(), log[..cut]).WriteSnapshot(snapshot);

                    // A follower restores a snapshot over the state of the entries that it has truncated.
                    var restored = Replay(NewState(), abandoned);
                    restored.Restore(new LogIndex(cut), snapshot.WrittenSpan);

                    Assert.Equal(
                        Replay(NewState(), log).Sections.Select(BytesOf),
                        Replay(restored, log[cut..]).Sections.Select(BytesOf)
                    );
                }
            );

    [Fact]
    public void A_checkpoint_alone_gives_the_same_checkpoint() =>
        Logs.ForAll(static log =>
        {
            var checkpoints = Replay(NewState(), log).Checkpoints().ToList();
            var end = log[^1].Position with { Kind = EntryKind.Command, BaseOffset = log[^1].Position.EndOffset };

            var compacted = Replay(NewState(), checkpoints.ConvertAll(command => new Entry(end, command)));

            Assert.Equal(checkpoints, compacted.Checkpoints());
            Assert.All(checkpoints, command => Assert.True(compacted.IsRemovedByCompaction(command)));
        });

    [Fact]
    public void A_restored_partition_has_the_state_of_the_backed_up_sections() =>
        Logs.ForAll(static log =>
        {
            var (source, restored) = (Replay(NewState(), log), NewState());

            restored.Restore(
                LogIndex.Zero,
                PartitionState.RestoredSnapshot(Offset.Zero, RemoteCatalog.Empty, source.ToBackup())
            );

            Assert.Equal(source.ToBackup(), restored.ToBackup());
            Assert.Equal(source.Shares.ToCheckpoint(), restored.Shares.ToCheckpoint());
            Assert.False(restored.Transactions.IsUsed || restored.Compaction.IsUsed || restored.Producers.Count > 0);
        });

    private static PartitionState NewState() => new(new ProducerLimits(long.MaxValue));

    private static PartitionState Replay(PartitionState state, List<Entry> log)
    {
        log.ForEach(entry => state.Replay(entry.Position, entry.Payload));
        return state;
    }

    private static string BytesOf(IStateSection section)
    {
        var output = new ArrayBufferWriter<byte>();
        if (section.IsUsed)
            section.WriteSnapshot(output);
        return Convert.ToHexString(output.WrittenSpan);
    }

    private static List<Entry> Generate(Random random)
    {
        List<Entry> log = [];
        for (var end = Offset.Zero; log.Count < Entries; end = log[^1].Position.EndOffset)
        {
            var isData = random.Next(2) == 0;
            var position = default(LogEntry) with
            {
                Kind = isData ? EntryKind.Data : EntryKind.Command,
                Index = new LogIndex(log.Count + 1),
                BaseOffset = end,
                RecordSpan = isData ? 1 : 0,
            };
            log.Add(new(position, isData ? NewBatch(random, log.Count) : NewCommand(random, end)));
        }

        return log;
    }

    private static byte[] NewBatch(Random random, int sequence) =>
        random.Next(4) switch
        {
            0 => TransactionSteps.Batch(random.Next(3), sequence, isTransactional: false),
            1 => ControlBatch.Build(
                new(
                    random.Next(2) == 0 ? ControlRecordType.Abort : ControlRecordType.Commit,
                    random.Next(3, 6),
                    0,
                    CoordinatorEpoch: 1,
                    TimestampMs: 1
                )
            ),
            _ => TransactionSteps.Batch(random.Next(3, 6), sequence),
        };

    private static byte[] NewCommand(Random random, Offset end)
    {
        var earlier = new Offset(random.NextInt64(end.Value + 1));
        switch (random.Next(6))
        {
            case 4:
                return ClearProducersCommand.ToBytes();
            case 5:
                var mirror = new MirrorState
                {
                    Phase = (MirrorPhase)random.Next(1, 5),
                    SourceEpoch = random.Next(),
                    HasGaps = random.Next(2) == 0,
                    InSyncAtMs = random.NextInt64(),
                    WasComplete = random.Next(2) == 0,
                    DeleteRetentionMs = random.Next(2) == 0 ? null : random.Next(),
                    CopiedEnd = earlier,
                    AbortedCount = random.Next(),
                    Failure = "ü",
                };
                return new MirrorCommand(
                    mirror,
                    new BatchFingerprint(earlier, random.Next(), (uint)random.Next())
                ).ToBytes();
            case 0:
                return TrimCommand.ToBytes(earlier);
            case 1:
                return new CompactionOrder(earlier, Offset.Zero, [], []).ToBytes();
            case 2:
                return new RemoteCatalog { UploadedAtMs = random.Next() }.ToBytes();
            default:
                var range = new ShareRange(earlier, end) { Status = (DeliveryStatus)random.Next(3), DeliveryCount = 1 };
                ShareUpdate update = new(
                    $"group-{random.Next(2)}",
                    random.Next(3),
                    Offset.Zero,
                    range.Count > 0 ? [range] : []
                );
                return new ShareCommand(IsCheckpoint: false, LastEpoch: 2, [update]).ToBytes();
        }
    }

    private sealed record Entry(LogEntry Position, byte[] Payload);
}
