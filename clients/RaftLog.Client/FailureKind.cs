namespace RaftLog.Client;

/// <summary>The cause of a <see cref="Failure"/>, which decides whether the record may be given up.</summary>
internal enum FailureKind
{
    /// <summary>The handler threw. The attempt counts against the record.</summary>
    Handler,

    /// <summary>A deserializer proved that the record is malformed. A retry would fail in the same way.</summary>
    Malformed,

    /// <summary>A dependency failed, such as a schema registry. The record waits.</summary>
    Outage,

    /// <summary>
    /// The handler could not write its output for a reason that other records share, such as a rejected schema or an
    /// unavailable cluster. The record waits.
    /// </summary>
    Output,

    /// <summary>A deserializer threw an exception that proves nothing about the record. The record waits.</summary>
    Unknown,
}
