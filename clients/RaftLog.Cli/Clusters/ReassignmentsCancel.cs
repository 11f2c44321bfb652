namespace RaftLog.Cli.Clusters;

/// <summary><c>raftlog cluster reassignments cancel</c></summary>
internal sealed class ReassignmentsCancel : Verb
{
    private readonly Argument<string[]> _topics = Values.NamesArgument(
        "topic",
        "The topics whose reassignments to cancel; all topics by default.",
        isOptional: true
    );

    public ReassignmentsCancel()
        : base(
            "cancel",
            "Cancel ongoing reassignments, and keep the original replicas.",
            "raftlog cluster reassignments cancel orders"
        ) => Add(_topics, NameKind.Topic);

    internal override async Task RunAsync(Invocation run)
    {
        var (admin, topics) = (await run.ConnectAdminAsync(), run.Get(_topics));
        var moves = (await admin.ListReassignmentsAsync(run.Token))
            .Where(move => topics.Length == 0 || topics.Contains(move.Key.Topic))
            .ToList();
        foreach (var topic in topics)
            await admin.DescribeTopicAsync(topic, run.Token);
        if (moves.RemoveAll(static move => move.Value is { Adding.Count: 0, Removing.Count: 0 }) is > 0 and var refills)
            run.Terminal.WriteInfo(
                $"{DisplayFormat.Count(refills, "partition is", "partitions are")} refilling replicas, which cannot be cancelled."
            );
        if (moves.Count == 0)
        {
            run.Output.List("MoveCancel", [], "There is no reassignment to cancel.");
            return;
        }

        var what = DisplayFormat.Count(moves.Count, "reassignment");
        await run.ConfirmAndApplyAsync(
            "MoveCancel",
            new PlannedChange(
                $"cancel {what}, and discard the data copied so far",
                $"Cancelled {what}.",
                new Row { { "moves", Cell.Table(ClusterRows.Reassignments(moves)) } },
                async () =>
                {
                    try
                    {
                        await admin.CancelReassignmentsAsync(moves.ConvertAll(static move => move.Key), run.Token);
                    }
                    catch (RaftLogException e) when (e.ErrorCode == ErrorCode.NoReassignmentInProgress)
                    {
                        // A reassignment has just completed, or was cancelled before. The others are cancelled.
                    }
                }
            )
        );
    }
}
