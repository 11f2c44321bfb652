namespace RaftLog.Cli;

/// <summary>A result for scripts. It is written item by item, and is whole after <see cref="End"/> wherever its verb has stopped.</summary>
internal interface IDocument
{
    /// <summary>Rises when a field goes or changes its meaning. New fields may come at any time.</summary>
    const int Version = 1;

    /// <param name="kind">What scripts know the result by.</param>
    /// <param name="isList">True for any number of <c>items</c>, false for one <c>item</c>.</param>
    void Begin(string kind, bool isList);

    void Add(Row item);

    /// <param name="error">What has ended the verb; null when it is done.</param>
    void End(Row? error);
}
