namespace RaftLog.Cli;

/// <summary>Which tables have a field. Scripts get all fields.</summary>
internal enum Shown
{
    Always,

    /// <summary>Only with <c>--output wide</c>.</summary>
    Wide,

    Never,
}
