namespace RaftLog.Storage.Log.Maintenance;

/// <summary>
/// The state of a <see cref="LogRewrite"/> after a step. All values except <see cref="More"/> are final.
/// </summary>
public enum RewriteStatus : byte
{
    /// <summary>Another step is due.</summary>
    More,

    /// <summary>The whole range is rewritten, durably.</summary>
    Done,

    /// <summary>The source segments were trimmed, or the log was reset or closed.</summary>
    LogChanged,

    /// <summary>The rewrite of a segment does not fit on the disk, or file descriptors are exhausted.</summary>
    NoSpace,
}
