namespace RaftLog.Cli;

/// <summary>The values of <c>--output</c>.</summary>
internal enum OutputFormat
{
    Table,

    /// <summary>A table with all its columns.</summary>
    Wide,

    Json,

    /// <summary>One item on each line, with nothing around them.</summary>
    Jsonl,

    Yaml,
}
