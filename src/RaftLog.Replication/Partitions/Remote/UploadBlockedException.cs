namespace RaftLog.Replication.Partitions.Remote;

/// <summary>The leader cannot upload at the moment. Only the current upload cycle ends.</summary>
internal sealed class UploadBlockedException(string message) : Exception(message);
