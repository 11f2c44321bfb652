namespace RaftLog.Coordination.Metadata;

/// <summary>The reason that encoded metadata cannot be read.</summary>
public enum MetadataFormatFailure
{
    /// <summary>The data is truncated or has a checksum mismatch.</summary>
    Corrupt,

    /// <summary>The envelope version is from a later release.</summary>
    UnsupportedEnvelope,

    /// <summary>A record type this release does not know.</summary>
    UnknownRecordType,

    /// <summary>A version of a known record that this release does not know.</summary>
    UnsupportedRecordVersion,

    /// <summary>
    /// The checksum matches, but a record's fields are inconsistent with its layout or with each other.
    /// </summary>
    MalformedRecord,
}

/// <summary>
/// Encoded metadata cannot be read. Blast radius: this replica of the metadata group stops. Skipping unreadable records
/// would make its image silently diverge from the other replicas.
/// </summary>
public sealed class MetadataFormatException : Exception
{
    internal MetadataFormatException(MetadataFormatFailure failure, string message, Exception? inner = null)
        : base(message, inner) => Failure = failure;

    /// <summary>The kind of failure.</summary>
    public MetadataFormatFailure Failure { get; }

    internal static MetadataFormatException Corrupt(string what) =>
        new(MetadataFormatFailure.Corrupt, $"Encoded metadata is corrupt: {what}.");

    internal static MetadataFormatException Inconsistent(string what) =>
        new(MetadataFormatFailure.MalformedRecord, $"A metadata record is malformed: {what}.");
}
