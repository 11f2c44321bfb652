using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Simulator.Branches;

/// <summary>Registers schemas with the real decisions, and remembers every id that any cluster has returned.</summary>
internal sealed class ModelRegistry(ModelSite site)
{
    private readonly HashSet<int> _assigned = [];

    /// <summary>The ids that a standby must have once its checkpoint has passed their time.</summary>
    private readonly List<(int Id, Guid Schema, long AtMs)> _registered = [];

    internal static SchemaImage ImageOf(ModelSite site) =>
        site.Logs(TopicNames.Schemas)[0]
            .ReadAll()
            .Select(static record => SchemaRecordCodec.Read(record.Key, record.Value))
            .OfType<SchemaRecord>()
            .Aggregate(SchemaImage.Empty, static (before, record) => before.Replay(record));

    internal static T Decide<T>(ModelSite site, Func<SchemaImage, SchemaDecision<T>> decide)
    {
        var decision = decide(ImageOf(site));
        if (decision.Records.Count > 0)
            site.Logs(TopicNames.Schemas)[0].Append([.. decision.Records.Select(SchemaRecordCodec.Write)]);
        return decision.Result;
    }

    /// <summary>Forgets the schemas that the site has lost or deleted, which no standby needs to copy.</summary>
    internal void ForgetMissing()
    {
        var image = ImageOf(site);
        _registered.RemoveAll(each => !image.Schemas.ContainsKey(each.Id));
    }

    internal void CheckStandby(ModelSite standby, long checkpointMs)
    {
        var image = ImageOf(standby);
        foreach (var (id, schema, _) in _registered.Where(each => each.AtMs <= checkpointMs))
        {
            if (!image.UsesOf(id, withDeleted: true).Any() || image.Schemas[id].Uuid != schema)
                throw new ViolationException("CheckpointDecodes", $"the standby lacks schema id {id}");
        }
    }

    /// <summary>Deletes a subject permanently, so that its version numbers are used again.</summary>
    internal void DeleteSubject(string subject)
    {
        var image = ImageOf(site);
        if (!image.Subjects.ContainsKey(subject))
            return;
        if (image.VersionsOf(subject).Any())
            Decide(site, current => SchemaDecisions.DeleteSubject(current, subject, isPermanent: false));
        Decide(site, current => SchemaDecisions.DeleteSubject(current, subject, isPermanent: true));
        ForgetMissing();
    }

    internal void Register(string subject)
    {
        // The registry skips lost ids by the time that has passed.
        site.Loop.Pass(TimeSpan.FromSeconds(2), slack: TimeSpan.Zero);
        var token = site.NewToken();
        var hash = new Guid(token, 0, 0, new byte[8]);
        var (key, after) = Decide(site, image =>
            SchemaDecisions.Register(
                image,
                new(subject, new("JSON", "{}", [], hash, hash, hash), image)
                {
                    History = SchemaDecisions.HistoryOf(site.Cluster.Image),
                    NowMs = site.Loop.NowMs,
                }
            )
        )!.Value; // Nothing has changed since the image was read.
        site.Note($"schema {token} has id {after.IdOf(key)}");
        _registered.Add((after.IdOf(key), hash, site.Loop.NowMs));
        if (!_assigned.Add(after.IdOf(key)))
            throw new ViolationException("MeaningsStay", $"schema id {after.IdOf(key)} is assigned twice");
    }
}
