using System.Collections.Immutable;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Metadata.Wire;

/// <summary>
/// Converts partition state and reassignment records to and from their wire layouts. Part of
/// <see cref="RecordMapping"/>.
/// </summary>
internal static class PartitionMapping
{
    public static PartitionStatesLayout ToLayout(PartitionStatesRecord record)
    {
        var layout = new PartitionStatesLayout();
        var topics = new TopicTable(layout.TopicIds);
        var replicas = new ReplicaTable(layout.ReplicaNodes, layout.ReplicaUuids);
        foreach (var (group, state) in record.Rows)
        {
            layout.Rows.Add(
                new PartitionStatesLayout.Row
                {
                    Topic = topics.PositionOf(group.TopicId),
                    Partition = group.Partition,
                    Leader = state.Leader.Value,
                    LeaderEpoch = state.LeaderEpoch.Value,
                    ConfigurationIndex = state.ConfigurationIndex.Value,
                    ReportNumber = state.ReportNumber,
                    Voters = replicas.PositionsOf(state.Voters),
                    Learners = replicas.PositionsOf(state.Learners),
                    InSync = [.. state.InSync.Select(static node => node.Value)],
                }
            );
        }

        return layout;
    }

    public static SetTargetsLayout ToLayout(SetTargetsRecord record)
    {
        var layout = new SetTargetsLayout();
        var topics = new TopicTable(layout.TopicIds);
        var replicas = new ReplicaTable(layout.ReplicaNodes, layout.ReplicaUuids);
        foreach (var (group, target) in record.Rows)
        {
            layout.Rows.Add(
                new SetTargetsLayout.Row
                {
                    Topic = topics.PositionOf(group.TopicId),
                    Partition = group.Partition,
                    Target = replicas.PositionsOf(target),
                }
            );
        }

        return layout;
    }

    public static ClearTargetsLayout ToLayout(ClearTargetsRecord record) =>
        new()
        {
            Rows =
            [
                .. record.Rows.Select(static row => new ClearTargetsLayout.Row
                {
                    TopicId = row.Group.TopicId,
                    Partition = row.Group.Partition,
                    IsReached = row.IsReached,
                }),
            ],
        };

    public static SurvivorsLayout ToLayout(SurvivorsRecord record) =>
        new()
        {
            Rows =
            [
                .. record.Rows.Select(static row => new SurvivorsLayout.Row
                {
                    TopicId = row.Group.TopicId,
                    Partition = row.Group.Partition,
                    NodeId = row.Survivor.Replica.Node.Value,
                    NodeUuid = row.Survivor.Replica.NodeUuid,
                    Epoch = row.Survivor.Epoch.Value,
                    End = row.Survivor.End.Value,
                    KnownEnd = row.Survivor.KnownEnd.Value,
                    Markers = [.. row.Survivor.Markers.Select(static each => ToLayout(each.Key, each.Value))],
                }),
            ],
        };

    public static PartitionStatesRecord FromLayout(PartitionStatesLayout layout)
    {
        var replicas = new ReplicaTable(layout.ReplicaNodes, layout.ReplicaUuids);
        var rows = ImmutableArray.CreateBuilder<PartitionStateRow>(layout.Rows.Count);
        foreach (var row in layout.Rows)
        {
            Require(
                row.Leader >= 0
                    && row.LeaderEpoch >= 0
                    && row.ConfigurationIndex >= 0
                    && row.ReportNumber >= 0
                    && row.Voters.Count > 0,
                "partition state"
            );
            rows.Add(
                new(
                    GroupOf(layout.TopicIds, row.Topic, row.Partition),
                    new ReportedState
                    {
                        Leader = new NodeId(row.Leader),
                        LeaderEpoch = new Term(row.LeaderEpoch),
                        ConfigurationIndex = new LogIndex(row.ConfigurationIndex),
                        ReportNumber = row.ReportNumber,
                        Voters = replicas.At(row.Voters),
                        Learners = replicas.At(row.Learners),
                        InSync = [.. row.InSync.Select(static node => new NodeId(node))],
                    }
                )
            );
        }

        return new(rows.MoveToImmutable());
    }

    public static SetTargetsRecord FromLayout(SetTargetsLayout layout)
    {
        var replicas = new ReplicaTable(layout.ReplicaNodes, layout.ReplicaUuids);
        var rows = ImmutableArray.CreateBuilder<PartitionTarget>(layout.Rows.Count);
        foreach (var row in layout.Rows)
        {
            Require(row.Target.Count > 0, "target");
            rows.Add(new(GroupOf(layout.TopicIds, row.Topic, row.Partition), replicas.At(row.Target)));
        }

        return new(rows.MoveToImmutable());
    }

    public static ClearTargetsRecord FromLayout(ClearTargetsLayout layout) =>
        new([
            .. layout.Rows.Select(static row =>
            {
                Require(row.Partition >= 0, "partition");
                return new EndedReassignment(new RaftGroupId(row.TopicId, row.Partition), row.IsReached);
            }),
        ]);

    public static SurvivorsRecord FromLayout(SurvivorsLayout layout) =>
        new([
            .. layout.Rows.Select(static row =>
            {
                Require(
                    row.Partition >= 0 && row.NodeId >= 0 && row.Epoch > 0 && row.End >= 0 && row.KnownEnd >= row.End,
                    "survivor"
                );
                var survivor = new PartitionSurvivor(
                    new ReplicaIdentity(new NodeId(row.NodeId), row.NodeUuid),
                    new Term(row.Epoch),
                    new Offset(row.End),
                    new Offset(row.KnownEnd)
                );
                survivor = survivor with { Markers = survivor.Markers.SetItems(row.Markers.Select(FromLayout)) };
                return new SurvivorRow(new RaftGroupId(row.TopicId, row.Partition), survivor);
            }),
        ]);

    private static SurvivorsLayout.Marker ToLayout(Offset first, TransactionMarker marker) =>
        new()
        {
            FirstOffset = first.Value,
            Commits = marker.Type == ControlRecordType.Commit,
            ProducerId = marker.ProducerId,
            ProducerEpoch = marker.ProducerEpoch,
            CoordinatorEpoch = marker.CoordinatorEpoch,
            TimestampMs = marker.TimestampMs,
        };

    private static KeyValuePair<Offset, TransactionMarker> FromLayout(SurvivorsLayout.Marker row) =>
        new(
            new(row.FirstOffset),
            new(
                row.Commits ? ControlRecordType.Commit : ControlRecordType.Abort,
                row.ProducerId,
                row.ProducerEpoch,
                row.CoordinatorEpoch,
                row.TimestampMs
            )
        );

    private static RaftGroupId GroupOf(List<Guid> topics, int topic, int partition)
    {
        Require((uint)topic < (uint)topics.Count && partition >= 0, "partition");
        return new(topics[topic], partition);
    }

    private static void Require(bool condition, string what)
    {
        if (!condition)
            throw MetadataFormatException.Inconsistent($"invalid {what}");
    }

    /// <summary>The distinct topics that a record references.</summary>
    private sealed class TopicTable(List<Guid> ids)
    {
        private readonly Dictionary<Guid, int> _positions = [];

        public int PositionOf(Guid id)
        {
            if (_positions.TryGetValue(id, out var position))
                return position;
            position = ids.Count;
            _positions.Add(id, position);
            ids.Add(id);
            return position;
        }
    }
}
