using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The dead letters of a share group.</summary>
/// <param name="Topic">The dead-letter topic.</param>
/// <param name="Waiting">
/// The letters that were neither sent back nor discarded. In a topic that several groups share, this is an upper bound.
/// </param>
internal sealed record DeadLetters(string Topic, CountRange Waiting);

/// <summary>A redrive of a share group's dead letters, oldest first.</summary>
/// <param name="Count">The maximum number of letters, from 1 to 1,000.</param>
/// <param name="Reason">Only the letters whose cause, reason, message or exception contains this text.</param>
/// <param name="Discard">True to mark the letters as finished without sending them.</param>
/// <param name="DryRun">True to only preview the redrive.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record RedriveRequest(
    int Count = RedriveRequest.CountMax,
    string? Reason = null,
    bool Discard = false,
    bool DryRun = false
)
{
    internal const int CountMax = 1000;
}

/// <summary>The effect of a redrive.</summary>
/// <param name="IsApplied">False after a dry run.</param>
/// <param name="Letters">The number of letters that were sent back or discarded.</param>
/// <param name="LeftOut">The letters that stay for a later redrive.</param>
/// <param name="Warnings">Findings that do not stop the redrive.</param>
internal sealed record RedriveReceipt(
    bool IsApplied,
    int Letters,
    IReadOnlyList<LeftOutLetters> LeftOut,
    IReadOnlyList<string> Warnings
);

/// <summary>The letters that a redrive has left out for one reason.</summary>
/// <param name="Letters">Their number.</param>
/// <param name="First">The location of the first.</param>
/// <param name="Reason">The reason.</param>
internal sealed record LeftOutLetters(long Letters, string First, string Reason);
