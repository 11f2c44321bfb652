namespace RaftLog.Cli;

/// <summary>A field's visibility in tables. Machine-readable output has all fields.</summary>
internal enum ColumnVisibility
{
    Always,

    /// <summary>Only with <c>--output wide</c>.</summary>
    Wide,
}
