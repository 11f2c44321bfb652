using RaftLog.Coordination.Transactions;
using RaftLog.Records;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Commits its output and its offsets in one transaction. An incident can fall between the output, the commit and each
/// marker. The producer keeps its epoch across transactions, which is the weaker protocol.
/// </summary>
internal sealed class TransactionalProcessor(ModelSite site, string name) : PlainProcessor(site, name)
{
    private ModelTransactions _coordinator = new(site, name);
    private ProducerIdentity? _producer;
    private int _sequence;
    private OpenTransaction? _open;

    internal override bool Step(int recordsMax, bool commits)
    {
        if (_open is not null)
        {
            End();
            return false;
        }

        if (_coordinator.TryWriteMarker() || Consumer.Poll(recordsMax) is not { } input)
            return false;
        if (_producer is null)
            (_producer, _sequence) = (_coordinator.Init(), 0);
        var (producer, output) = (_producer.Value, Process(input));
        var options = new RecordBatchOptions
        {
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            BaseSequence = _sequence,
            IsTransactional = true,
        };
        var isWritten =
            _coordinator.TryJoin(producer, Output)
            && (output.Count == 0 || Output.TryAppend(ModelSite.RecordsOf(output), options));
        _sequence += output.Count;
        _open = new(producer, input.ConvertAll(static each => each.Token), output, commits, isWritten);
        return input.Count == 0 && End();
    }

    internal override void Finish()
    {
        End();
        _coordinator.WriteMarkers();
    }

    internal override void Stop()
    {
        _open = _open is null ? null : _open with { Commits = false };
        base.Stop();
    }

    /// <summary>The transaction coordinator is lost with its cluster.</summary>
    internal override void LoseCluster()
    {
        if (_open is not null)
            Abandon(_open);
        (_coordinator, _producer, _open) = (new(Site, Name), null, null);
    }

    /// <summary>An open transaction has no excuse, because it can still be aborted.</summary>
    internal override void LoseOutput() => Excused.UnionWith(Received.Except(_open?.Input ?? []));

    /// <inheritdoc cref="ModelTransactions.LoseRecords"/>
    internal void LoseCoordinatorRecords(int count) => _coordinator.LoseRecords(count);

    private bool End()
    {
        if (_open is not { } open)
            return false;
        _open = null;
        var commits =
            open is { Commits: true, IsWritten: true }
            && _coordinator.TryJoin(open.Producer, Site.Offsets)
            && Consumer.TryCommit(open.Producer);
        var isAccepted = _coordinator.TryEnd(open.Producer, commits);
        if (!isAccepted || !open.IsWritten)
            _producer = null;
        if (!isAccepted || !commits)
            Abandon(open);
        return isAccepted && commits;
    }

    private void Abandon(OpenTransaction open)
    {
        Aborted.UnionWith(open.Output);
        Consumer.Stop();
    }

    private sealed record OpenTransaction(
        ProducerIdentity Producer,
        List<int> Input,
        List<int> Output,
        bool Commits,
        bool IsWritten
    );
}
