namespace RaftLog.Admin.Yaml;

/// <summary>The source location of a configuration value, in a form that a user or an editor can navigate to.</summary>
/// <param name="Source">The source's rank; a higher one wins.</param>
/// <param name="Line">1-based line in a file; for the other sources the position among their settings.</param>
/// <param name="Column">1-based column in a file, 0 elsewhere.</param>
/// <param name="Text">
/// The prefix of error messages: <c>broker.yaml:6:5</c>, <c>RAFTLOG__NODE__ID</c>, <c>--set node.id=3</c>.
/// </param>
internal sealed record ConfigOrigin(OriginKind Source, int Line, int Column, string Text) : IComparable<ConfigOrigin>
{
    public int CompareTo(ConfigOrigin? other)
    {
        if (other is null)
            return 1;
        var bySource = Source.CompareTo(other.Source);
        if (bySource != 0)
            return bySource;
        var byLine = Line.CompareTo(other.Line);
        return byLine != 0 ? byLine : Column.CompareTo(other.Column);
    }
}

/// <summary>The configuration sources, lowest precedence first.</summary>
internal enum OriginKind
{
    File,
    KafkaVariables,
    Environment,
    CommandLine,
}
