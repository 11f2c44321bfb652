namespace RaftLog.Cli;

internal enum OutputFormat
{
    Table,

    /// <summary>A table with all its columns.</summary>
    Wide,

    Json,

    /// <summary>One item per line, without an envelope.</summary>
    Jsonl,

    Yaml,
}
