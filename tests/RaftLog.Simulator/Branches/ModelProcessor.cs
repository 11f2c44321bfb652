using RaftLog.Records;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Writes an output record for each input record, and then commits. A transactional processor takes one step per call,
/// so that an incident can fall between its records and each of its markers.
/// </summary>
internal sealed class ModelProcessor(ModelSite site, string name, bool isTransactional)
{
    private readonly Dictionary<int, int> _inputOf = [];
    private readonly HashSet<int> _aborted = [];
    private readonly Queue<Action> _markers = new();
    private (long Id, int Sequence)? _producer;

    internal ModelConsumer Consumer { get; } = new(site, name);

    /// <summary>The name of the group, and of its output topic.</summary>
    internal string Name => name;

    /// <summary>The inputs whose output an incident may have lost, as its report says.</summary>
    internal HashSet<int> Excused { get; } = [];

    private ModelLog Output => site.Logs(name)[0];

    /// <summary>Returns true if the processor is at the end of its input, and has committed that.</summary>
    /// <param name="recordsMax">The most input records to process.</param>
    /// <param name="commits">False to leave the input uncommitted, or to abort the transaction.</param>
    internal bool Step(int recordsMax, bool commits)
    {
        if (_markers.TryDequeue(out var writeMarker))
        {
            writeMarker();
            return false;
        }

        if (Consumer.Poll(recordsMax) is not { } input)
            return false;
        var output = input.ConvertAll(each => site.NewToken());
        foreach (var (token, record) in output.Zip(input))
            _inputOf[token] = record.Token;
        if (isTransactional)
            return Transact(output, commits) && input.Count == 0;
        if (output.Count > 0)
            Output.Append(ModelSite.RecordsOf(output));
        return commits && Consumer.TryCommit() && input.Count == 0;
    }

    internal void FinishTransaction()
    {
        while (_markers.TryDequeue(out var writeMarker))
            writeMarker();
    }

    /// <summary>The transaction coordinator is lost with its cluster.</summary>
    internal void LoseCluster()
    {
        _markers.Clear();
        _producer = null;
    }

    /// <summary>Returns the inputs whose output a consumer gets.</summary>
    internal HashSet<int> ReadFinished()
    {
        var tokens = Output.ReadCommitted(Output.Start).ConvertAll(static each => each.Token);
        return tokens.Exists(_aborted.Contains)
            ? throw new ViolationException(
                "MeaningsStay",
                $"{name} shows the aborted token {tokens.Find(_aborted.Contains)}"
            )
            : [.. tokens.Select(token => _inputOf[token])];
    }

    private bool Transact(List<int> output, bool commits)
    {
        var (id, sequence) = _producer ?? (site.NewToken(), 0);
        var options = new RecordBatchOptions
        {
            ProducerId = id,
            ProducerEpoch = 0,
            BaseSequence = sequence,
            IsTransactional = true,
        };
        var isWritten = output.Count == 0 || Output.TryAppend(ModelSite.RecordsOf(output), options);
        _producer = isWritten ? (id, sequence + output.Count) : null;
        commits &= isWritten && Consumer.TryCommit(id);
        if (!commits)
        {
            _aborted.UnionWith(output);
            Consumer.Stop();
        }

        // The partition tells a repeated marker by its time.
        var marker = new TransactionMarker(
            commits ? ControlRecordType.Commit : ControlRecordType.Abort,
            id,
            0,
            0,
            site.NewToken()
        );
        _markers.Enqueue(() => site.Coordinator.EndTransaction(marker));
        _markers.Enqueue(() => Output.AppendMarker(marker));
        return commits;
    }
}
