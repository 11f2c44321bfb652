namespace RaftLog.Client.Serialization;

/// <summary>Validates the length of fixed-size formats.</summary>
internal static class FixedLength
{
    /// <exception cref="FormatException">The data has the wrong length.</exception>
    internal static void Check(ReadOnlySpan<byte> data, int bytes, in SerializationContext context)
    {
        if (data.Length == bytes)
            return;
        throw new FormatException(
            $"A {(context.IsKey ? "key" : "value")} of topic {context.Topic} has {data.Length} bytes where {bytes} are expected."
        );
    }
}
