namespace RaftLog.Coordination;

/// <summary>
/// Who asked. The machine hands it back with the answer, at once or much later (a join waits for the other members), and looks at it
/// no further.
/// </summary>
public interface ITicket
{
}
