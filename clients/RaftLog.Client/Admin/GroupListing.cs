namespace RaftLog.Client;

/// <summary>A consumer group in a list.</summary>
public sealed record GroupListing
{
    /// <summary>The group id.</summary>
    public string GroupId { get; init; } = "";

    /// <summary>
    /// The group state, such as <c>Stable</c> or <c>Empty</c>; empty if the broker does not report it.
    /// </summary>
    public string State { get; init; } = "";

    /// <summary>
    /// The group type, such as <c>classic</c> or <c>consumer</c>; empty if the broker does not report it.
    /// </summary>
    public string Type { get; init; } = "";
}
