namespace RaftLog.Storage.Log;

/// <summary>Where a <see cref="LogRewrite"/> stands after a step. All but <see cref="More"/> are final.</summary>
public enum RewriteStatus : byte
{
    /// <summary>Another step is due.</summary>
    More,

    /// <summary>The whole range is rewritten, durably.</summary>
    Done,

    /// <summary>The segments at hand were trimmed, or the log was reset or has ended.</summary>
    Overtaken,

    /// <summary>The disk has no room for another segment beside its reserve, or the process no file descriptor.</summary>
    NoRoom,
}
