namespace RaftLog.Client.Sharing;

/// <summary>The outcome of a delivery, as it is sent to the broker.</summary>
/// <param name="Outcome">The acknowledge type.</param>
/// <param name="DelayMs">The delay of a release; -1 for the group's retry backoff.</param>
/// <param name="Reason">The failure, for the record's dead letter; empty for none.</param>
/// <param name="IsUntried">True for a release that gives the delivery attempt back.</param>
internal sealed record Acknowledgement(
    ShareOutcome Outcome,
    long DelayMs = -1,
    string Reason = "",
    bool IsUntried = false
)
{
    private const int ReasonLengthMax = 1000;

    internal static Acknowledgement Accepted { get; } = new(ShareOutcome.Accepted);

    internal static Acknowledgement Untried { get; } = new(ShareOutcome.Released, DelayMs: 0, IsUntried: true);

    internal static Acknowledgement Threw(Exception exception) =>
        Failed(ShareOutcome.Released, $"{exception.GetType()}: {exception.Message}");

    internal static Acknowledgement Failed(ShareOutcome outcome, string? reason, TimeSpan? delay = null) =>
        new(
            outcome,
            delay is { } time ? (long)Math.Ceiling(time.TotalMilliseconds) : -1,
            reason is { Length: > ReasonLengthMax } ? reason[..ReasonLengthMax] : reason ?? ""
        );
}
