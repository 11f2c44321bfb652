using System.Diagnostics;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using static RaftLog.Cli.Mirrors.MirrorRows;

namespace RaftLog.Cli.Mirrors;

/// <summary><c>raftlog mirror promote</c></summary>
internal sealed class MirrorPromote : Verb
{
    private static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ObstaclePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PartitionPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PartitionWait = TimeSpan.FromSeconds(30);

    private readonly Argument<string> _source = MirrorApi.SourceArgument();
    private readonly Option<string[]> _topics = MirrorApi.PatternsOption(
        "--topics",
        "The topics to promote. By default all are, which ends the mirror."
    );
    private readonly Option<TimeSpan?> _wait = Values.Duration(
        "--wait",
        "The time to wait until the source's clients have stopped and the lag is 0. Default: 2m."
    );
    private readonly Option<bool> _force = new("--force")
    {
        Description =
            "Promote at once, as when the source is lost. Records may be missing, and open transactions are aborted.",
    };

    public MirrorPromote()
        : base(
            "promote",
            $"Make mirrored topics writable, once the source's clients have stopped and everything is copied.\nIt cannot be undone. {MirrorApi.RaftLogOnly}",
            "raftlog mirror promote kafka",
            "raftlog mirror promote kafka --topics payments --force"
        )
    {
        Add(_source);
        Add(_topics);
        Add(_wait);
        Add(_force);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var request = new MirrorPromotion(MirrorApi.PatternsOf(run, _topics), run.Get(_force), run.IsDryRun);
        var api = await MirrorApi.OpenAsync(run, run.Get(_source));
        var before = await ReadPartitionsAsync(api, request);
        var subject =
            $"{DisplayFormat.Count(before.DistinctBy(static each => each.Topic).Count(), "topic")} of the mirror of {api.Source}";
        if (request.Force && before.Exists(static each => each.State < MirrorCondition.Promoting))
            run.Terminal.WriteInfo(
                (await MirrorApi.ListAsync(run, withPartitions: false))
                    .Items.Where(each => each.Source == api.Source)
                    .Select(DescribeCheckpoint)
            );
        if (!run.IsDryRun && !run.Get(run.Root.Globals.Yes))
        {
            var plan = request.Force
                ? $"promote {subject} by force, although records may be missing"
                : $"promote {subject}";
            var preview = request.Force ? new Row { { "partitions", Cell.Table(LossesOf(before, before)) } } : [];
            await ChangeRunner.ConfirmAsync(
                run,
                [new PlannedChange(plan, "", preview, static () => Task.CompletedTask)],
                run.Connection.Settings.BootstrapServers
            );
        }

        var (receipt, partitions) = await CompleteAsync(api, request, before);
        var obstacle = receipt.IsApplied || request.Force ? null : FirstError(receipt.Problems);
        var pending = receipt.IsApplied
            ? partitions.FindAll(static each => each.State != MirrorCondition.Promoted)
            : [];
        Print(
            api,
            request,
            receipt,
            new Report(
                LossesOf(partitions, before),
                AbortedOf(partitions),
                IsRepeated: before is [_, ..]
                    && before.TrueForAll(static each => each.State == MirrorCondition.Promoted)
            ),
            status: obstacle is not null || pending.Count > 0 ? "failed"
                : receipt.IsApplied ? "done"
                : "planned"
        );
        if (receipt.IsApplied && run.Has(_topics))
            run.Terminal.WriteInfo(
                "The mirror now excludes these topics. To copy one again after its deletion here, repeat 'raftlog mirror start' with the earlier --exclude, or with --exclude ''."
            );
        if (obstacle is not null)
            throw new CliException(ExitCode.Conflict, "Nothing was promoted.", Summarize(obstacle), obstacle.Advice);
        if (pending.Count > 0)
            throw new CliException(
                ExitCode.Failed,
                $"The promotion is decided, but not complete in {DisplayFormat.Count(pending.Count, "partition")}.",
                $"{Phrases.List(pending.Select(static each => $"{each.Topic}-{each.Partition}"))}: no leader has completed it. Each becomes writable once it has a leader.",
                "See which brokers are down: raftlog cluster health"
            );
    }

    /// <summary>The controller continues a request for some seconds, even if the command is interrupted.</summary>
    private async Task<(MirrorReceipt Receipt, List<MirrorPartition> Partitions)> CompleteAsync(
        MirrorApi api,
        MirrorPromotion request,
        List<MirrorPartition> before
    )
    {
        var run = api.Run;
        try
        {
            var wait = run.IsDryRun || request.Force ? TimeSpan.Zero : run.Get(_wait) ?? DefaultWait;
            var receipt = await PromoteAsync(api, request, wait);
            return (receipt, receipt.IsApplied ? await WaitForPartitionsAsync(api, request) : before);
        }
        catch (OperationCanceledException) when (run.IsInterrupted && !run.IsDryRun)
        {
            run.Terminal.WriteLines(
                run.WithConnectionFlags(
                    "Warning: the promotion may still take effect. Check it before you restart the source's clients: raftlog mirror status"
                )
            );
            throw;
        }
    }

    private static async Task<MirrorReceipt> PromoteAsync(MirrorApi api, MirrorPromotion request, TimeSpan wait)
    {
        var (started, reported) = (Stopwatch.GetTimestamp(), "");
        while (true)
        {
            var receipt = await api.PostAsync("promote", request, ApiJson.Default.MirrorPromotion);
            var errors = receipt.Problems.Where(static each => each.Severity == Severity.Error).ToList();
            if (
                receipt.IsApplied
                || errors.Count == 0
                || Stopwatch.GetElapsedTime(started) >= wait
                || !errors.TrueForAll(static each => each.IsTransient)
            )
                return receipt;
            if (errors[0].Code != reported)
                api.Run.Terminal.WriteInfo($"Waiting. {Summarize(errors[0])}");
            reported = errors[0].Code;
            await Task.Delay(ObstaclePause, api.Run.Token);
        }
    }

    private static async Task<List<MirrorPartition>> WaitForPartitionsAsync(MirrorApi api, MirrorPromotion request)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            var partitions = await ReadPartitionsAsync(api, request);
            if (
                partitions.TrueForAll(static each => each.State == MirrorCondition.Promoted)
                || Stopwatch.GetElapsedTime(started) >= PartitionWait
            )
                return partitions;
            await Task.Delay(PartitionPause, api.Run.Token);
        }
    }

    private static async Task<List<MirrorPartition>> ReadPartitionsAsync(MirrorApi api, MirrorPromotion request) =>
        [
            .. from mirror in (await MirrorApi.ListAsync(api.Run, withPartitions: true)).Items
            where mirror.Source == api.Source
            from topic in mirror.Topics
            where NamePatterns.AnyMatches(request.Topics ?? [NamePatterns.All], topic.Name)
            from partition in topic.Partitions ?? []
            select partition,
        ];

    /// <summary>A promoted partition no longer reports that it had failed.</summary>
    private static List<Row> LossesOf(List<MirrorPartition> partitions, List<MirrorPartition> before)
    {
        var failed = before
            .Where(static each => each.State == MirrorCondition.Failed)
            .Select(static each => (each.Topic, each.Partition))
            .ToHashSet();
        return partitions.ConvertAll(each => LossOf(each, failed.Contains((each.Topic, each.Partition))));
    }

    /// <summary>
    /// Describes what a partition may lack. The source may have accepted more since it was last seen. If the source
    /// has other records than the copy, their offsets cannot be compared.
    /// </summary>
    private static Row LossOf(MirrorPartition partition, bool hasFailed) =>
        new()
        {
            { "topic", partition.Topic },
            { "partition", partition.Partition },
            { "end", partition.EndOffset?.Value },
            { "sourceEnd", partition.SourceEndOffset?.Value },
            {
                "knownMissing",
                partition.SourceEndOffset?.Value - partition.EndOffset?.Value is >= 0 and var missing && !hasFailed
                    ? missing
                    : null as long?
            },
            { "completeAt", TimeOf(partition.CompleteAt) },
            {
                "abortedTransactions",
                partition.State < MirrorCondition.Promoting && partition.HasOpenTransaction
                    ? null as long?
                    : partition.AbortedTransactions
            },
        };

    private static List<Row> AbortedOf(List<MirrorPartition> partitions) =>
        [
            .. from partition in partitions
            from transaction in partition.Aborted ?? []
            select new Row
            {
                { "topic", partition.Topic },
                { "partition", partition.Partition },
                { "producerId", transaction.ProducerId.Value },
                { "firstOffset", transaction.FirstOffset.Value },
            },
        ];

    private static void Print(
        MirrorApi api,
        MirrorPromotion request,
        MirrorReceipt receipt,
        Report report,
        string status
    )
    {
        var (run, rows) = (api.Run, report.Losses);
        var row = new Row
        {
            { "source", api.Source },
            { "topics", Cell.List(receipt.Topics) },
            { "groups", Cell.List(receipt.Groups) },
            { "isForced", request.Force },
            { "partitions", Cell.Table(rows) },
            { "aborted", Cell.Table(report.Aborted) },
            { "problems", TableOf(receipt.Problems) },
            { "status", status },
        };
        var subject = $"{DisplayFormat.Count(receipt.Topics.Count, "topic")} of {api.Source}";
        var isDoubtful = FirstError(receipt.Problems) is not null;
        List<string> lines =
        [
            report.IsRepeated && !isDoubtful
                ? run.WithConnectionFlags(
                    $"Nothing to promote: {subject} had been promoted earlier. See whether records are missing: raftlog mirror status --partitions"
                )
            : receipt.IsApplied && !isDoubtful
                ? $"Promoted {subject}, with the offsets of {DisplayFormat.Count(receipt.Groups.Count, "group")}."
            : receipt.IsApplied ? $"Promoted {subject} by force."
            : isDoubtful && !request.Force ? $"Cannot promote {subject}."
            : $"Would promote {subject}.",
        ];
        if (isDoubtful && request.Force && rows.Count > 0)
            lines.AddRange([
                "Records that the source accepted after COMPLETE-AT may be missing, starting at offset END. A dash means unknown.",
                "A transaction may be committed in some partitions only, and groups may repeat records.",
                "",
                .. Table.Format(rows, isWide: true),
            ]);
        if (request.Force && receipt.Problems.Any(static each => each.IsLossAtSource()))
            lines.Add(
                "Where the source has lost or replaced records, it reuses offsets below END. Save its records from the first offset that it lost, or from its start."
            );
        if (report.Aborted.Count > 0)
            lines.AddRange([
                "",
                "These open transactions were aborted, although the source may have committed them. Save its records from FIRST-OFFSET, not from END:",
                .. Table.Format(report.Aborted, isWide: true),
            ]);

        // A forced promotion overrides the errors, so the text must not suggest that it has failed.
        var problems = receipt.Problems.Select(each =>
            request.Force && each.Severity == Severity.Error ? each with { Severity = Severity.Warning } : each
        );
        run.Output.ItemWithMessage("MirrorPromotion", row, [.. lines, .. LinesOf(run, problems)]);
    }

    private sealed record Report(List<Row> Losses, List<Row> Aborted, bool IsRepeated);
}
