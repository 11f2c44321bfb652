using System.Collections.Concurrent;

namespace RaftLog.Storage.Objects;

/// <summary>An object store in memory, with hooks that inject faults.</summary>
public sealed class MemoryObjectStore : IObjectStore
{
    /// <summary>The objects by key.</summary>
    public ConcurrentDictionary<string, byte[]> Objects { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Runs each request, given its effect. The hook may delay or fail the request, and may apply the effect late,
    /// twice or never.
    /// </summary>
    public Func<ObjectOperation, Action, CancellationToken, Task>? Intercept { get; set; }

    /// <summary>Decides for each read whether one bit of the result is flipped.</summary>
    public Func<bool>? CorruptsRead { get; set; }

    /// <inheritdoc/>
    public Task PutAsync(string key, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var copy = content.ToArray();
        return RunAsync(ObjectOperation.Put, () => Objects[key] = copy, cancellationToken);
    }

    /// <inheritdoc/>
    public async Task ReadAsync(
        string key,
        long position,
        Memory<byte> destination,
        CancellationToken cancellationToken
    )
    {
        byte[]? content = null;
        await RunAsync(ObjectOperation.Get, () => Objects.TryGetValue(key, out content), cancellationToken);
        if (content is null || position + destination.Length > content.Length)
            throw ObjectStoreException.Missing(key);
        content.AsMemory((int)position, destination.Length).CopyTo(destination);
        if (!destination.IsEmpty && CorruptsRead?.Invoke() == true)
            destination.Span[destination.Length / 2] ^= 1;
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredObject>> ListAsync(string folder, CancellationToken cancellationToken)
    {
        List<StoredObject> children = [];
        await RunAsync(ObjectOperation.List, () => children = [.. ChildrenOf(folder).Distinct()], cancellationToken);
        return children;
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        RunAsync(ObjectOperation.Delete, () => Objects.TryRemove(key, out _), cancellationToken);

    private IEnumerable<StoredObject> ChildrenOf(string folder) =>
        from each in Objects
        where each.Key.StartsWith(folder, StringComparison.Ordinal)
        let name = each.Key[folder.Length..]
        let slash = name.IndexOf('/')
        select slash < 0 ? new StoredObject(name, each.Value.Length) : new StoredObject(name[..(slash + 1)], 0);

    private async Task RunAsync(ObjectOperation operation, Action effect, CancellationToken cancellationToken)
    {
        if (Intercept is { } intercept)
            await intercept(operation, effect, cancellationToken);
        else
            effect();
    }
}
