namespace RaftLog.Coordination.Transactions;

/// <summary>
/// The result of a request or timer. Responses and markers are sent once these records and all earlier records are
/// committed.
/// </summary>
/// <remarks>The state machine reuses one instance, which is valid only until the next decision.</remarks>
public sealed class TransactionDecision
{
    private readonly List<TransactionRecord> _records = [];
    private readonly List<CoordinatorResponse> _responses = [];
    private readonly List<MarkerWriteRequest> _markers = [];

    /// <summary>
    /// The records to append, in order. The state machine has already replayed them, because each step of a decision
    /// builds on the previous one.
    /// </summary>
    public IReadOnlyList<TransactionRecord> Records => _records;

    /// <summary>
    /// The responses to send, each a <see cref="TransactionResponse"/>. There is one for the current request, unless
    /// that request must wait, and one for each waiting request that has now completed.
    /// </summary>
    public IReadOnlyList<CoordinatorResponse> Responses => _responses;

    /// <summary>
    /// The markers to write. Report each with <see cref="TransactionMachine.DecideMarkersWritten"/> when it is done.
    /// </summary>
    public IReadOnlyList<MarkerWriteRequest> Markers => _markers;

    internal void Begin()
    {
        _records.Clear();
        _responses.Clear();
        _markers.Clear();
    }

    internal void Append(in TransactionRecord record) => _records.Add(record);

    internal void Respond(IRequestHandle handle, TransactionResponse response) =>
        _responses.Add(new CoordinatorResponse(handle, response));

    internal void RequestMarkers(MarkerWriteRequest request) => _markers.Add(request);
}
