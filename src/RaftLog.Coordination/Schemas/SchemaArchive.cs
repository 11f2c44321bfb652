namespace RaftLog.Coordination.Schemas;

/// <summary>
/// The rule by which mirrors and imports resolve two ids with one version number. Records may have either id, so the id
/// that loses the number becomes a version of <c>replaced.SUBJECT</c>, and the references to it follow. That version is
/// soft-deleted unless a live version references it.
/// </summary>
public static class SchemaArchive
{
    /// <summary>Returns an id's place in the archive, which is the same in every registry.</summary>
    public static SubjectVersion KeyOf(string subject, int id) => new($"replaced.{subject}", id);

    /// <summary>
    /// True if two schemas have one text, and reference the same ids. Their fingerprints differ if only one registry
    /// has archived such an id.
    /// </summary>
    internal static bool HaveSameMeaning(SchemaImage image, StoredSchema stored, StoredSchema copied)
    {
        return stored.References.Count > 0
            && (stored.SchemaType, stored.Text, stored.Metadata) == (copied.SchemaType, copied.Text, copied.Metadata)
            && ReferencedIds(stored).SequenceEqual(ReferencedIds(copied));

        IEnumerable<(string, int?)> ReferencedIds(StoredSchema schema) =>
            schema.References.Select(each => (each.Name, image.Find(new(each.Subject, each.Version))?.Id));
    }
}
