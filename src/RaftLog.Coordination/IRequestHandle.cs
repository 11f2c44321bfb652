namespace RaftLog.Coordination;

/// <summary>
/// An opaque request handle. The state machine returns it with the response, either immediately or in a later decision
/// (for example, JoinGroup waits for the other members).
/// </summary>
public interface IRequestHandle { }
