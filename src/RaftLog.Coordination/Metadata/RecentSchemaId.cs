namespace RaftLog.Coordination.Metadata;

/// <summary>
/// An id that the schema registry has assigned. If a recovery loses the registration, the same schema gets this id
/// again, so that the records with the id can be decoded (ADR 0044).
/// </summary>
/// <param name="Id">The schema id.</param>
/// <param name="Uuid">The schema's GUID, which is a hash of its content and references.</param>
/// <param name="Layout">The hash of the order of a Protobuf schema's messages; empty for other formats.</param>
/// <param name="History">The registry's history at the time; empty before its first recovery.</param>
public sealed record RecentSchemaId(int Id, Guid Uuid, Guid Layout, string History)
{
    /// <summary>The number of ids that the metadata keeps.</summary>
    public const int CountMax = 1000;
}
