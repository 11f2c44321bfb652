using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Protocol;

/// <summary>
/// Throws for <see cref="KafkaReader"/>, out of line so that the readers stay small enough to inline.
/// </summary>
internal static class Malformed
{
    [DoesNotReturn]
    internal static void Truncated(int wanted, int left) =>
        throw new MalformedMessageException($"The message is truncated: {wanted} more bytes expected, {left} left.");

    [DoesNotReturn]
    internal static void VarintTooLong() => throw new MalformedMessageException("A varint overflows its type.");

    [DoesNotReturn]
    internal static void NullNotAllowed() => throw new MalformedMessageException("A non-nullable field is null.");

    [DoesNotReturn]
    internal static void BadLength(long length) => throw new MalformedMessageException($"Invalid length {length}.");

    [DoesNotReturn]
    internal static void BadCount(long count) => throw new MalformedMessageException($"Invalid element count {count}.");

    [DoesNotReturn]
    internal static void BadPresence(int mark) =>
        throw new MalformedMessageException($"The byte before a nullable structure must be 1 or -1, not {mark}.");

    [DoesNotReturn]
    internal static void TagOutOfOrder(uint tag) =>
        throw new MalformedMessageException($"Tagged field {tag} is repeated or out of order.");

    [DoesNotReturn]
    internal static void TaggedSizeDiffers(int left) =>
        throw new MalformedMessageException($"A tagged field's size does not match its content: {left} bytes left.");

    [DoesNotReturn]
    internal static void BudgetExceeded() =>
        throw new MalformedMessageException(
            "Decoding this message would exceed the memory limit for a message of its size."
        );

    [DoesNotReturn]
    internal static void TooManyElements(long count, long countMax) =>
        throw new MalformedMessageException(
            $"The message has at least {count} elements (topics, partitions, groups and so on), and at most {countMax} are accepted. Split it into smaller requests."
        );
}
