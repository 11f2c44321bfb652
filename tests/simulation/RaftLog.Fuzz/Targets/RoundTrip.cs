using RaftLog.Protocol;

namespace RaftLog.Fuzz.Targets;

/// <summary>Reads the request or the response of an API.</summary>
internal delegate IWireMessage MessageReader(ref KafkaReader reader, short version);

/// <summary>Checks that a decoded message survives an encode and decode round trip.</summary>
internal static class RoundTrip
{
    /// <remarks>
    /// The first encoding may differ from the input, which can have unknown tagged fields and overlong varints. The
    /// second encoding must equal the first.
    /// </remarks>
    public static void Check(MessageReader read, IWireMessage message, short version)
    {
        var encoded = WireFormat.Encode(message, version);

        // No allocation budget: the first decode checked that, and this one checks only the content.
        var reader = new KafkaReader(encoded, long.MaxValue);
        var again = WireFormat.Encode(read(ref reader, version), version);
        OracleException.Require(reader.Remaining == 0, "bytes are left over after decoding what was encoded");
        OracleException.Require(encoded.AsSpan().SequenceEqual(again), "decoding and encoding changed the message");
    }
}
