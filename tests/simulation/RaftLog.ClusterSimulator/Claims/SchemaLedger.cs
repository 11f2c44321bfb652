using RaftLog.ClusterSimulator.Runtime;
using RaftLog.Coordination.Metadata;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>Remembers every schema id that any cluster has returned.</summary>
internal sealed class SchemaLedger(World world, Losses losses)
{
    private readonly HashSet<int> _assigned = [];
    private readonly List<(int Id, string Field, TimeSpan SentAt, TimeSpan At)> _kept = [];

    /// <summary>The schemas that the registry must still have.</summary>
    internal IEnumerable<(int Id, string Field)> Durable =>
        from schema in _kept
        where !losses.Of(TopicNames.Schemas).Any(loss => loss.MayUndo(schema.SentAt, schema.At))
        select (schema.Id, schema.Field);

    internal void Registered(int id, string field, TimeSpan sentAt, bool mayBeDeleted)
    {
        if (!_assigned.Add(id))
            world.Fail("SchemaIdsKeepTheirMeaning", $"schema id {id} is assigned twice");
        if (!mayBeDeleted)
            _kept.Add((id, field, sentAt, world.Now));
    }
}
