namespace RaftLog.Schemas;

/// <summary>One reason that a reader's schema cannot read the data of a writer's schema.</summary>
/// <param name="Code">A stable name for the kind of problem, such as <c>TYPE_MISMATCH</c>.</param>
public sealed record Incompatibility(string Code, string Path, string Reason)
{
    /// <inheritdoc/>
    public override string ToString() => $"{Path}: {Reason} ({Code})";
}
