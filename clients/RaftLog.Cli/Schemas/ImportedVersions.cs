using RaftLog.Admin.Registries;
using RaftLog.Coordination.Schemas;

namespace RaftLog.Cli.Schemas;

/// <summary>
/// The source's versions as the target will store them. No version of the target moves, so this works with any
/// product's registry.
/// </summary>
/// <remarks>
/// A subject has diverged at its first version number with another id in the target. From there on, the source's
/// versions go to the <see cref="SchemaArchive"/>, because nobody has checked them against the target's.
/// </remarks>
internal sealed class ImportedVersions
{
    private readonly Dictionary<SubjectVersion, SubjectVersion> _archived;

    internal ImportedVersions(List<CopiedVersion> source, List<CopiedVersion> target)
    {
        var own = target.ToDictionary(static each => each.Key);
        _archived = source
            .GroupBy(static each => each.Subject)
            .SelectMany(subject =>
                subject
                    .OrderBy(static each => each.Version)
                    .SkipWhile(each => (own.GetValueOrDefault(each.Key) ?? each).Id == each.Id)
            )
            .Where(each => own.GetValueOrDefault(each.Key)?.Id != each.Id)
            .ToDictionary(static each => each.Key, static each => SchemaArchive.KeyOf(each.Subject, each.Id));
        All = [.. source.Select(Redirect).DistinctBy(static each => (each.Key, each.Id))];

        // A registry does not delete a version that a live version references.
        var referenced = target
            .ExceptBy(All.Select(static each => each.Key), static each => each.Key)
            .Where(static each => !each.IsDeleted)
            .SelectMany(static each => each.References)
            .ToHashSet();
        for (var i = All.Count - 1; i >= 0; i--)
        {
            var version = All[i];
            var isDeleted =
                !referenced.Contains(version.Key)
                && (version.IsDeleted || own.GetValueOrDefault(version.Key) is { IsDeleted: true });
            All[i] = version with { IsDeleted = isDeleted };
            if (!isDeleted)
                referenced.UnionWith(version.References);
            else if (!version.IsDeleted)
                KeptDeleted.Add(version);
        }
    }

    /// <summary>Each version follows the versions that it references.</summary>
    internal List<CopiedVersion> All { get; }

    /// <summary>The place in the archive, by the source's version.</summary>
    internal IReadOnlyDictionary<SubjectVersion, SubjectVersion> Archived => _archived;

    /// <summary>The versions that only the target has soft-deleted.</summary>
    internal List<CopiedVersion> KeptDeleted { get; } = [];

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
