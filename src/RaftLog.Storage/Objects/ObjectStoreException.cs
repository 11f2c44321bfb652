namespace RaftLog.Storage.Objects;

/// <summary>A request to the object store failed. Only that request is affected.</summary>
/// <param name="message">The cause, as complete sentences.</param>
/// <param name="inner">The underlying failure.</param>
public sealed class ObjectStoreException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>True if the store responded, but the object is missing or corrupt.</summary>
    public bool IsBadObject { get; private init; }

    /// <summary>True if a retry fails too until an operator acts, as with a wrong key or a missing object.</summary>
    public bool IsPermanent { get; init; }

    /// <summary>Creates the exception for an object that does not exist, or ends before the requested range.</summary>
    public static ObjectStoreException Missing(string key) =>
        new($"Object {key} is missing or truncated.") { IsBadObject = true, IsPermanent = true };

    /// <summary>Creates the exception for an object that fails its checksum.</summary>
    public static ObjectStoreException Corrupt(string key) =>
        new($"Object {key} is corrupt: CRC mismatch.") { IsBadObject = true, IsPermanent = true };

    /// <summary>Creates the exception for a store that responds, but not as an object store must.</summary>
    /// <param name="behaviour">Continues the sentence "The object store".</param>
    public static ObjectStoreException BrokenContract(string behaviour) =>
        new(
            $"The object store {behaviour}. Check that tiering.endpoint is the store's own API, without the bucket's name, and that no proxy changes its requests."
        )
        {
            IsPermanent = true,
        };
}
