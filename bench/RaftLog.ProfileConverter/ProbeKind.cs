namespace RaftLog.ProfileConverter;

/// <summary>The values of the runtime's <c>PgoInstrumentationKind</c> that the native compiler can use.</summary>
internal enum ProbeKind
{
    None = 0,

    /// <summary>The number of calls that the following <see cref="ReceiverTypes"/> were sampled from.</summary>
    ReceiverCount = 177,
    ReceiverTypes = 195,
    EdgeCount = 385,
}
