namespace RaftLog.Admin.Redrive;

/// <summary>A redrive cannot continue. Blast radius: that redrive. Its earlier letters stay finished.</summary>
/// <param name="message">The outcome.</param>
/// <param name="reason">The cause.</param>
/// <param name="advice">The next step.</param>
internal sealed class RedriveException(string message, string reason, string advice) : Exception(message)
{
    internal string Reason => reason;

    internal string Advice => advice;

    /// <summary>True if the stored progress is corrupt; otherwise it conflicts with the cluster's state.</summary>
    internal bool IsCorruption { get; init; }
}
