namespace RaftLog.Storage.Objects;

/// <summary>A request to the object store failed. Only that request is affected, and it may be retried.</summary>
/// <param name="message">The cause, as complete sentences.</param>
/// <param name="inner">The underlying failure.</param>
public sealed class ObjectStoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True if the store responded, but the object is missing or corrupt.</summary>
    public bool IsBadObject { get; private init; }

    /// <summary>Creates the exception for an object that does not exist, or ends before the requested range.</summary>
    public static ObjectStoreException Missing(string key) =>
        new($"Object {key} is missing or truncated.") { IsBadObject = true };

    /// <summary>Creates the exception for an object that fails its checksum.</summary>
    public static ObjectStoreException Corrupt(string key) =>
        new($"Object {key} is corrupt: CRC mismatch.") { IsBadObject = true };
}
