namespace RaftLog.Client.Hosting.ExactlyOnce;

/// <summary>A serialized record that is to be written.</summary>
internal sealed record OutputRecord(string Topic, byte[]? Key, byte[]? Value, RecordOptions Options);
