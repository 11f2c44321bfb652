using System.Globalization;
using System.Text;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Admin.Redrive;

/// <summary>
/// A dead letter that a broker wrote for a share group, or a hosted handler for its consumer group. Its headers are
/// untrusted data.
/// </summary>
internal sealed class DeadLetter
{
    /// <summary>See <c>DeadLetterHeaders</c> in RaftLog.Client.Hosting.</summary>
    private const string HostedPrefix = "raftlog-dlq-";

    /// <summary>
    /// An inbox identifies a record by the first of these headers that it has, and otherwise by its position.
    /// </summary>
    private const string OutboxIdHeader = "raftlog-outbox-id",
        OriginHeader = "raftlog-origin";

    private readonly string _prefix;

    private DeadLetter(RawRecord record, string prefix)
    {
        (Record, _prefix) = (record, prefix);
        if (
            Text("topic") is { } topic
            && Number("partition") is >= 0 and <= int.MaxValue and var partition
            && Number("offset") is >= 0 and var offset
        )
            (Source, SourceOffset) = (new TopicPartition(topic, (int)partition), offset);
        if (KafkaUuid.TryParse(Text(IsHosted ? "topic-id" : "topic.id"), out var id) && id != Guid.Empty)
            TopicId = id;
    }

    internal RawRecord Record { get; }

    /// <summary>Null if the headers are malformed.</summary>
    internal TopicPartition? Source { get; }

    internal long SourceOffset { get; }

    /// <summary>Null in the letters of release 0.2.0.</summary>
    internal Guid? TopicId { get; }

    internal bool HasCopy => IsHosted || Record is not { Key: null, Value: null } || Record.Headers.Any(h => !IsOwn(h));

    /// <summary>The value of <see cref="LetterHeaders.Transaction"/>.</summary>
    internal string? Transaction => IsHosted ? null : Text("transaction");

    /// <summary>True if only the source partition shows whether the record was committed.</summary>
    internal bool MayBeAborted => !IsHosted && (TopicId is null || Transaction is not null);

    /// <summary>True if <see cref="MayDescribe"/> is exact enough to find the original with another topic id.</summary>
    internal bool HasTimestamp => Number("timestamp") is not null;

    /// <summary>All descriptions of the failure.</summary>
    internal IEnumerable<string> Reasons =>
        ((string[])["cause", "reason", "message", "exception"]).Select(Text).OfType<string>();

    private bool IsHosted => _prefix == HostedPrefix;

    /// <summary>Returns null unless the record's last failure was in this group.</summary>
    internal static DeadLetter? Of(RawRecord record, string group)
    {
        var last = record.Headers.LastOrDefault(static h => h.Key is LetterHeaders.Group or HostedPrefix + "group");
        return TextOf(last) == group
            ? new(record, last.Key == LetterHeaders.Group ? LetterHeaders.Prefix : HostedPrefix)
            : null;
    }

    /// <summary>Returns the copied record, without the headers that its last failure added.</summary>
    internal RawRecord Copy()
    {
        HashSet<string> removed = [];
        var kept = Record
            .Headers.Reverse()
            .Where(header =>
                !IsOwn(header)
                || header.Key.StartsWith(LetterHeaders.OriginalPrefix, StringComparison.Ordinal)
                || !removed.Add(header.Key)
            );
        return Record with { Headers = [.. kept.Reverse()] };
    }

    /// <summary>Adds the original's position, by which the inboxes of other groups recognize the repeat.</summary>
    internal RawRecord WithOrigin(RawRecord record)
    {
        var timestampMs =
            DateTimeOffset.TryParse(Text("timestamp"), CultureInfo.InvariantCulture, out var time) && IsHosted
                ? time.ToUnixTimeMilliseconds()
                : Number("timestamp");
        if (timestampMs is null || record.Headers.Any(static h => h.Key is OutboxIdHeader or OriginHeader))
            return record;
        var origin = FormattableString.Invariant($"{Source?.Partition}@{SourceOffset}@{timestampMs}");
        return record with { Headers = [.. record.Headers, new(OriginHeader, Encoding.UTF8.GetBytes(origin))] };
    }

    /// <summary>Undoes <see cref="WithOrigin"/>, for a record that fits its topic only as it was produced.</summary>
    internal static RawRecord WithoutOrigin(RawRecord record) =>
        record with
        {
            Headers = [.. record.Headers.Where(static each => each.Key != OriginHeader)],
        };

    /// <summary>
    /// False if the timestamp shows that another record has taken the offset, as after a restore from a backup.
    /// </summary>
    internal bool MayDescribe(RawRecord original) =>
        Number("timestamp") is { } timestampMs
            ? original.Timestamp.ToUnixTimeMilliseconds() == timestampMs
            : original.Timestamp <= Record.Timestamp;

    private static string? TextOf(RecordHeader header) =>
        header.Value is { } bytes ? Encoding.UTF8.GetString(bytes) : null;

    private bool IsOwn(RecordHeader header) => header.Key.StartsWith(_prefix, StringComparison.Ordinal);

    private string? Text(string name) => TextOf(Record.Headers.LastOrDefault(header => header.Key == _prefix + name));

    private long? Number(string name) =>
        long.TryParse(Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
