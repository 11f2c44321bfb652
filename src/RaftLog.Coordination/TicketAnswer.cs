namespace RaftLog.Coordination;

/// <summary>An answer and whose it is.</summary>
/// <param name="Ticket">Who asked.</param>
/// <param name="Response">
/// What to tell: the API's response in the form of the version that was asked in, or, where a request names several groups, this one's row
/// of it.
/// </param>
public readonly record struct TicketAnswer(ITicket Ticket, object Response);
