namespace RaftLog.Server.Mirroring;

/// <summary>A request about a mirror was rejected, or cannot be served now. Blast radius: that request.</summary>
internal sealed class MirrorException(ErrorCode error, string message) : Exception(message)
{
    internal ErrorCode Error => error;
}
