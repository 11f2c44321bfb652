using RaftLog.Admin.Registries;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary>
/// The source's versions as the target will store them. A version whose number has another id in the target goes to the
/// <see cref="SchemaArchive"/>. No version of the target moves, so this works with any product's registry.
/// </summary>
internal sealed class ImportedVersions
{
    private readonly Dictionary<SubjectVersion, SubjectVersion> _archived;

    internal ImportedVersions(List<CopiedVersion> source, List<CopiedVersion> target)
    {
        _archived = (
            from version in source
            join own in target on version.Key equals own.Key
            where own.Id != version.Id
            select (version.Key, SchemaArchive.KeyOf(version.Subject, version.Id))
        ).ToDictionary();
        All = [.. source.Select(Redirect).DistinctBy(static each => (each.Key, each.Id))];

        // A registry does not delete a version that a live version references.
        var referenced = target
            .Where(static each => !each.IsDeleted)
            .SelectMany(static each => each.References)
            .Intersect(_archived.Values)
            .ToHashSet();
        for (var i = All.Count - 1; i >= 0; i--)
        {
            if (referenced.Contains(All[i].Key))
                All[i] = All[i] with { IsDeleted = false };
            if (!All[i].IsDeleted)
                referenced.UnionWith(All[i].References.Where(_archived.ContainsValue));
        }
    }

    /// <summary>Each version follows the versions that it references.</summary>
    internal List<CopiedVersion> All { get; }

    /// <summary>The place in the archive, by the source's version.</summary>
    internal IReadOnlyDictionary<SubjectVersion, SubjectVersion> Archived => _archived;

    private CopiedVersion Redirect(CopiedVersion version)
    {
        if (!version.References.Append(version.Key).Any(_archived.ContainsKey))
            return version;
        var (key, body) = (PlaceOf(version.Key), version.Body.DeepClone().AsObject());
        List<SubjectVersion> references = [.. version.References.Select(PlaceOf)];
        (body["subject"], body["version"]) = (key.Subject, key.Version);
        foreach (var (index, reference) in references.Index())
        {
            if (body["references"]?[index] is { } json)
                (json["subject"], json["version"]) = (reference.Subject, reference.Version);
        }

        return new(key.Subject, key.Version, version.Id, references, body)
        {
            IsDeleted = version.IsDeleted || key != version.Key,
        };
    }

    private SubjectVersion PlaceOf(SubjectVersion key) => _archived.GetValueOrDefault(key, key);
}
