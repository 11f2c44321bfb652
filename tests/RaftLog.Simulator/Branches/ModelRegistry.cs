using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Simulator.Branches;

/// <summary>Registers schemas with the real decisions, and remembers every id that any cluster has returned.</summary>
internal sealed class ModelRegistry(ModelSite site)
{
    private readonly HashSet<int> _assigned = [];

    internal void Forget() => _assigned.Clear();

    internal void Register()
    {
        // The registry skips lost ids by the time that has passed.
        site.Loop.Pass(TimeSpan.FromSeconds(2), slack: TimeSpan.Zero);
        var log = site.Logs(TopicNames.Schemas)[0];
        var image = log.ReadAll()
            .Select(static record => SchemaRecordCodec.Read(record.Key, record.Value))
            .OfType<SchemaRecord>()
            .Aggregate(SchemaImage.Empty, static (before, record) => before.Replay(record));
        var token = site.NewToken();
        var hash = new Guid(token, 0, 0, new byte[8]);
        var registration = new Registration($"subject{token}", new("JSON", "{}", [], hash, hash, hash), image)
        {
            History = SchemaDecisions.HistoryOf(site.Cluster.Image),
            NowMs = site.Loop.NowMs,
        };
        var decision = SchemaDecisions.Register(image, registration);
        log.Append([.. decision.Records.Select(SchemaRecordCodec.Write)]);
        var (key, after) = decision.Result!.Value; // Nothing has changed since the image was read.
        site.Note($"schema {token} has id {after.IdOf(key)}");
        if (!_assigned.Add(after.IdOf(key)))
            throw new ViolationException("MeaningsStay", $"schema id {after.IdOf(key)} is assigned twice");
    }
}
