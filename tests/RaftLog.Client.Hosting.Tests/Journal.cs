using System.Collections.Concurrent;

namespace RaftLog.Client.Hosting.Tests;

/// <summary>The values that a handler was done with, in that order.</summary>
internal sealed class Journal
{
    private readonly ConcurrentQueue<string> _values = new();

    internal string[] Values => [.. _values];

    internal ValueTask Write(ConsumedRecord<string, string> record, CancellationToken ct)
    {
        _values.Enqueue(record.Value!); // nobody sends tombstones
        return ValueTask.CompletedTask;
    }

    internal ValueTask WriteAll(IReadOnlyList<ConsumedRecord<string, string>> records)
    {
        foreach (var record in records)
            _values.Enqueue(record.Value!); // likewise
        return ValueTask.CompletedTask;
    }

    /// <summary>Waits until each of these is there, in whatever order, and maybe more than once.</summary>
    internal Task HasAsync(params string[] values) =>
        Waiting.UntilAsync(() => values.All(_values.Contains), $"{string.Join(", ", values)} are handled");
}
