namespace RaftLog.Client;

/// <summary>A member that a serde would lose, rename or publish unexpectedly.</summary>
/// <param name="message">Names the member, the effect and the fix.</param>
public sealed class SerdeProblem(string message)
{
    /// <summary>Names the member, the effect and the fix.</summary>
    public string Message => message;

    /// <summary>True if the member is written, although it is marked to be left out.</summary>
    public bool IsLeak { get; init; }
}
