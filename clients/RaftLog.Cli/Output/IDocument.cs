namespace RaftLog.Cli;

/// <summary>
/// A machine-readable result, written item by item. It is well-formed after <see cref="End"/>, even if the command
/// stopped early.
/// </summary>
internal interface IDocument
{
    /// <summary>Incremented when a field is removed or changes meaning. New fields may be added at any time.</summary>
    const int Version = 1;

    /// <param name="kind">Identifies the result type for scripts.</param>
    /// <param name="isList">True for any number of <c>items</c>, false for one <c>item</c>.</param>
    void Begin(string kind, bool isList);

    void Add(Row item);

    /// <param name="summary">The fields that follow the items. JSON Lines has no place for them.</param>
    /// <param name="error">The error that ended the command, or null on success.</param>
    void End(Row summary, Row? error);
}
