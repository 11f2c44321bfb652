namespace RaftLog.Storage.Objects;

/// <summary>A bucket of immutable objects. Keys are relative paths with slashes. Thread-safe.</summary>
/// <remarks>
/// A failed call throws <see cref="ObjectStoreException"/>, and may still take effect at any later time. Conditional
/// writes are not required (ADR 0035).
/// </remarks>
public interface IObjectStore
{
    /// <summary>Stores an object durably. A reader sees the whole object or no object.</summary>
    Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken);

    /// <summary>Fills <paramref name="destination"/> with an object's bytes, starting at a position.</summary>
    Task ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellationToken);

    /// <summary>Lists the direct children of a folder, which is empty or ends with a slash, in any order.</summary>
    /// <remarks>Some stores, such as SeaweedFS, still list a subfolder whose last object was deleted.</remarks>
    Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken);

    /// <summary>Deletes an object. Succeeds if the object does not exist.</summary>
    Task DeleteAsync(string key, CancellationToken cancellationToken);
}
