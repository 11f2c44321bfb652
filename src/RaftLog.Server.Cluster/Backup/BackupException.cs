using RaftLog.Protocol;

namespace RaftLog.Server.Cluster.Backup;

/// <summary>
/// A backup cannot be found or restored. Only the request fails; the message gives the cause and the fix.
/// </summary>
internal sealed class BackupException(ErrorCode error, string message) : Exception(message)
{
    internal ErrorCode Error => error;
}
