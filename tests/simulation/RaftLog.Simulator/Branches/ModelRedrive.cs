using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Simulator.Branches;

/// <summary>
/// Sends the input on as <c>raftlog queue redrive</c> sends dead letters, with its progress in the real
/// <see cref="FinishedLetters"/>. Where the command would fail, the operator resets the group as advised.
/// </summary>
internal sealed class ModelRedrive(ModelSite site, string name) : PlainProcessor(site, name)
{
    internal override bool Step(int recordsMax, bool commits)
    {
        Consumer.Rejoin();
        Dictionary<int, (long Offset, string Metadata)> progress = [];
        var isIdle = true;
        foreach (var (partition, log) in Site.Logs(ModelSite.Input).Index())
        {
            if (Consumer.FetchOffset(partition) is not var (offset, metadata))
                return false;
            var finished = FinishedLetters.FromCommit(offset, metadata);
            if (finished.End > log.StableEnd || finished.Sent.Any(IsLost))
            {
                Site.Loop.Statistics.Sometimes("redrive reset");
                finished = new FinishedLetters();
            }

            finished.Add(0, log.Start);

            // A run with a selection leaves gaps, which the metadata must list.
            var letters = log.ReadCommitted(log.Start)
                .Where(each => !finished.Contains(each.Offset))
                .TakeLast(recordsMax)
                .ToList();
            Send(letters, finished);
            (progress[partition], isIdle) = (finished.ToCommit(), isIdle && letters.Count == 0);
        }

        return commits && Consumer.TryCommit(progress) && isIdle;
    }

    /// <summary>Lost output has no excuse, because the next run must notice it.</summary>
    internal override void LoseOutput() { }

    private void Send(List<LoggedRecord> letters, FinishedLetters finished)
    {
        var output = Process(letters);
        Write(output);
        letters.ForEach(each => finished.Add(each.Offset, each.Offset + 1));
        if (output is [.., var token])
            finished.AddSent(new(Name, 0, Output.StableEnd - 1, (uint)token));
    }

    private bool IsLost(RedrivenRecord sent) =>
        sent.IsLost(
            Output.StableEnd,
            (uint?)Output.ReadCommitted(Output.Start).Find(each => each.Offset == sent.Offset)?.Token
        );
}
