using System.Collections.Concurrent;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>The values that a handler has processed, in order.</summary>
internal sealed class Journal
{
    private readonly ConcurrentQueue<string> _values = new();

    internal string[] Values => [.. _values];

    internal ValueTask Write(ConsumedRecord<string, string> record, CancellationToken ct)
    {
        _values.Enqueue(record.Value!); // the tests send no tombstones
        return ValueTask.CompletedTask;
    }

    internal ValueTask WriteAll(IReadOnlyList<ConsumedRecord<string, string>> records)
    {
        foreach (var record in records)
            _values.Enqueue(record.Value!); // the tests send no tombstones
        return ValueTask.CompletedTask;
    }

    /// <summary>Waits until all these values are processed, in any order and possibly more than once.</summary>
    internal Task HasAsync(params string[] values) =>
        Waiting.UntilAsync(() => values.All(_values.Contains), $"{string.Join(", ", values)} are handled");
}
