namespace RaftLog.Replication.Tiering;

/// <summary>The leader cannot upload at the moment. Only the current upload cycle ends.</summary>
public sealed class UploadBlockedException(string message) : Exception(message);
