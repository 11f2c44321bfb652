using System.Buffers;
using RaftLog.Configs;
using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.History;

namespace RaftLog.Server.Tests.Cluster;

public sealed class ClusterHistoryTests
{
    private static readonly Guid Origin = new("11111111-2222-3333-4444-555555555555");

    [Theory]
    [InlineData(new long[] { 1, 2, 3 }, (int)HistoryRelation.Compatible)]
    [InlineData(new long[] { 1, 2, 3, 4 }, (int)HistoryRelation.Compatible)]
    [InlineData(new long[] { 1, 2 }, (int)HistoryRelation.Behind)]
    [InlineData(new long[0], (int)HistoryRelation.Behind)]
    [InlineData(new long[] { 1, 8 }, (int)HistoryRelation.Diverged)]
    [InlineData(new long[] { 1, 8, 9 }, (int)HistoryRelation.Diverged)]
    public void A_peer_diverges_unless_one_lineage_continues_the_other(long[] peer, int expected) =>
        Assert.Equal((HistoryRelation)expected, Of(1, 2, 3).Compare(Of(peer).Position));

    [Fact]
    public void A_conflict_is_found_whichever_lineage_is_longer()
    {
        Assert.Equal(HistoryRelation.Diverged, Of(1, 8).FindConflict(Of(1, 2, 3)));
        Assert.Equal(HistoryRelation.Diverged, Of(1, 2, 3).FindConflict(Of(1, 8)));
        Assert.Null(Of(1).FindConflict(Of(1, 2, 3)));
    }

    [Fact]
    public void A_recovery_excuses_another_lineage_but_not_another_origin()
    {
        var recovered = Of(1, 8) with { MetadataTerm = new Term(Term.UncleanElectionStep) };

        Assert.Null(Of(1, 2).FindConflict(recovered));
        Assert.Equal(HistoryRelation.OtherOrigin, Of(1, 2).FindConflict(recovered with { Origin = Guid.Empty }));
    }

    [Fact]
    public void A_snapshot_retains_the_latest_ids_and_older_positions_are_accepted()
    {
        const int Length = Lineage.IdsMax + 2;
        var (machine, restored) = (NewMachine(), NewMachine());
        for (var id = 1; id <= Length; id++)
            machine.Replay(new ExtendLineageRecord(new(id, [id])));
        var snapshot = new ArrayBufferWriter<byte>();

        machine.TakeSnapshot(snapshot);
        restored.Restore(snapshot.WrittenMemory);

        var lineage = restored.Image.Lineage;
        Assert.Equal((Length, Lineage.IdsMax), (lineage.Length, lineage.Ids.Length));
        Assert.True(lineage.Continues(3, 3));
        Assert.False(lineage.Continues(3, -1));
        Assert.True(lineage.Continues(2, -1));
    }

    private static MetadataMachine NewMachine() => new(new ConfigLookup(new NodeId(1), StaticConfigs.Empty));

    private static ClusterHistory Of(params long[] ids) => new(Origin, new Term(4), new Lineage(ids.Length, [.. ids]));
}
