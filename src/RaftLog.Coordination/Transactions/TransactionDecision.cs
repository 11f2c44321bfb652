namespace RaftLog.Coordination.Transactions;

/// <summary>
/// What a request or a timer comes to. Answers and markers leave when the records, and everything appended before them, are committed.
/// </summary>
/// <remarks>The machine's one buffer: valid until its next decision.</remarks>
public sealed class TransactionDecision
{
    private readonly List<TransactionRecord> _records = [];
    private readonly List<TicketAnswer> _answers = [];
    private readonly List<MarkerOrder> _markers = [];

    /// <summary>The records to append, in this order. The machine has replayed them, since each step of a decision builds on the one before.</summary>
    public IReadOnlyList<TransactionRecord> Records => _records;

    /// <summary>A <see cref="TransactionAnswer"/> for whoever asked, unless it has to wait, and for those that waited.</summary>
    public IReadOnlyList<TicketAnswer> Answers => _answers;

    /// <summary>Each is reported with <see cref="TransactionMachine.DecideMarkersWritten"/> once it is carried out.</summary>
    public IReadOnlyList<MarkerOrder> Markers => _markers;

    internal void Begin()
    {
        _records.Clear();
        _answers.Clear();
        _markers.Clear();
    }

    internal void Append(in TransactionRecord record) => _records.Add(record);

    internal void Answer(ITicket ticket, TransactionAnswer answer) => _answers.Add(new TicketAnswer(ticket, answer));

    internal void Order(MarkerOrder order) => _markers.Add(order);
}
