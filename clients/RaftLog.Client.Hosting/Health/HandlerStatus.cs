using System.Collections.Concurrent;

namespace RaftLog.Client.Hosting.Health;

/// <summary>What is wrong with one handler. Thread-safe.</summary>
/// <param name="handler">The name of its type.</param>
/// <param name="client">Its cluster.</param>
internal sealed class HandlerStatus(string handler, RaftLogClient client)
{
    private readonly ConcurrentDictionary<(TopicPartition Partition, long Offset), string> _waiting = new();
    private readonly ConcurrentDictionary<(TopicPartition Partition, long Offset), long> _begun = new();
    private readonly ConcurrentDictionary<string, bool> _missing = new();
    private volatile Silence? _silence;
    private volatile string? _uncommitted;

    internal string Handler => handler;

    /// <summary>How long one attempt may take before it is told.</summary>
    internal TimeSpan StuckAfter { get; set; } = TimeSpan.MaxValue;

    /// <summary>An attempt at a record begins.</summary>
    internal void Begins(in ConsumedRecord<byte[], byte[]> record) =>
        _begun[KeyOf(record)] = client.Options.TimeProvider.GetTimestamp();

    /// <summary>An attempt at a record has ended.</summary>
    internal void Ends(in ConsumedRecord<byte[], byte[]> record) => _begun.TryRemove(KeyOf(record), out _);

    /// <summary>A record keeps others waiting until somebody helps.</summary>
    internal void Waits(TopicPartition partition, long offset, string reason) => _waiting[(partition, offset)] = reason;

    /// <summary>A record is done, or goes to others.</summary>
    internal void Goes(TopicPartition partition, long offset) => _waiting.TryRemove((partition, offset), out _);

    /// <summary>No records came for as long as the client tries, which does so again.</summary>
    internal void ReadsNothing(string reason) => _silence = new Silence(reason, client.Options.TimeProvider.GetTimestamp());

    /// <summary>Transactions keep failing; null when they work again.</summary>
    internal void CannotCommit(string? reason) => _uncommitted = reason;

    /// <summary>A topic that the handler reads does not exist.</summary>
    internal void Lacks(string topic) => _missing[topic] = true;

    /// <summary>It does now.</summary>
    internal void Finds(string topic) => _missing.TryRemove(topic, out _);

    /// <summary>A record has come.</summary>
    internal void Reads()
    {
        if (_silence is not null) _silence = null;
    }

    /// <summary>What is wrong, in a sentence; null when nothing is.</summary>
    internal string? Describe()
    {
        foreach (var ((partition, offset), reason) in _waiting)
        {
            var others = _waiting.Count > 1 ? $" (and {_waiting.Count - 1} others)" : "";
            return $"{handler}: {partition} waits at offset {offset}{others}, which {reason}";
        }

        if (_uncommitted is { } failure) return $"{handler}: nothing can be committed. {failure}";

        // If it lasted, the client would have said so again by now.
        var options = client.Options;
        return _silence is { } silence && options.TimeProvider.GetElapsedTime(silence.Since) < (options.CallTimeout + options.RetryBackoffMax) * 2
            ? $"{handler}: no records come. {silence.Reason}"
            : null;
    }

    /// <summary>Names the topics that do not exist; null when there are none.</summary>
    internal string? DescribeMissing() =>
        _missing.IsEmpty ? null : $"{handler}: there is no topic {string.Join(", ", _missing.Keys.Order(StringComparer.Ordinal))}";

    /// <summary>Names the records that the handler has been working on for too long, the oldest first; null when there are none.</summary>
    internal string? DescribeSlow()
    {
        const int NamedMax = 5;
        var slow = _begun.Select(b => (Record: b.Key, Time: client.Options.TimeProvider.GetElapsedTime(b.Value)))
            .Where(b => b.Time > StuckAfter).OrderByDescending(static b => b.Time).ToList();
        if (slow.Count == 0) return null;
        var names = slow.Take(NamedMax).Select(static b =>
            $"{b.Record.Partition} at offset {b.Record.Offset} for {TimeSpan.FromSeconds((long)b.Time.TotalSeconds)}");
        var others = slow.Count > NamedMax ? $", and {slow.Count - NamedMax} others" : "";
        return $"{handler} may be stuck. It has been working on {string.Join(", ", names)}{others}";
    }

    private static (TopicPartition Partition, long Offset) KeyOf(in ConsumedRecord<byte[], byte[]> record) =>
        (new TopicPartition(record.Topic, record.Partition), record.Offset);

    private sealed record Silence(string Reason, long Since);
}
