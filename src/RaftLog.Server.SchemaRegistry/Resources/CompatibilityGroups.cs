namespace RaftLog.Server.SchemaRegistry.Resources;

/// <summary>
/// Divides a subject's versions into compatibility groups. A schema without metadata continues the group of the version
/// before it, as in Confluent's registry, where it inherits that version's metadata.
/// </summary>
/// <param name="property">The metadata property that names a group.</param>
internal sealed class CompatibilityGroups(SchemaImage image, string subject, string property)
{
    /// <summary>Lists the versions in the group that a new version would join.</summary>
    internal IEnumerable<SubjectVersion> With(StoredSchema schema)
    {
        var versions = Assign(image.VersionsOf(subject));
        var group = GroupOf(schema, versions.LastOrDefault().Group);
        return versions.Where(each => each.Group == group).Select(static each => each.Key);
    }

    /// <exception cref="RegistryException">The deletion would move a later version to another group.</exception>
    internal void RequireDeletable(SubjectVersion deleted)
    {
        var versions = image.VersionsOf(subject).ToList();
        var moved = Assign(versions.Where(key => key != deleted)).Except(Assign(versions)).ToList();
        if (moved is [var (later, _), ..])
            throw new RegistryException(
                RegistryError.OperationNotPermitted,
                $"Version {later.Version} has no metadata, so it takes its compatibility group from version {deleted.Version}. Delete version {later.Version} first."
            );
    }

    private List<(SubjectVersion Key, string? Group)> Assign(IEnumerable<SubjectVersion> versions)
    {
        string? group = null;
        return [.. versions.Select(key => (key, group = GroupOf(image.SchemaOf(key), group)))];
    }

    private string? GroupOf(StoredSchema schema, string? previous) =>
        schema.Metadata is null ? previous : SubmittedSchema.PropertyOf(schema, property);
}
