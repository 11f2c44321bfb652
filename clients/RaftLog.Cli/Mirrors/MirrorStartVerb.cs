using RaftLog.Admin.Models;

namespace RaftLog.Cli.Mirrors;

/// <summary><c>raftlog mirror start</c></summary>
internal sealed class MirrorStartVerb : Verb
{
    private readonly Argument<string> _source = MirrorApi.SourceArgument();
    private readonly Option<string[]> _topics = MirrorApi.PatternsOption(
        "--topics",
        "The topics to copy; all by default."
    );
    private readonly Option<string[]> _excluded = MirrorApi.PatternsOption("--exclude", "The topics to leave out.");
    private readonly Option<string[]> _groups = MirrorApi.PatternsOption(
        "--groups",
        "The groups whose offsets are copied; all by default, and none with ''."
    );
    private readonly Option<int?> _replicationFactor = Values.Number(
        "--replication-factor",
        "The replicas of new topics. Default: the source's, or the cluster's default if higher.",
        min: 1,
        max: short.MaxValue
    );
    private readonly Option<long?> _rate = Values.Size(
        "--rate",
        "The bytes per second that each broker may fetch; 0 for no limit, which is the default."
    );
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Start although the check finds errors. The affected topics and groups are not copied.",
    };

    internal MirrorStartVerb()
        : base(
            "start",
            $"Create read-only copies of a source's topics, and follow its records, configs and group offsets.\nRepeat it to resume a mirror, or to change the given options. --dry-run lists what would keep it from being complete. {MirrorApi.RaftLogOnly}",
            "raftlog mirror start kafka",
            "raftlog mirror start kafka --topics 'payments*' --groups billing --rate 50MiB"
        )
    {
        Add(_source);
        foreach (var option in (Option[])[_topics, _excluded, _groups, _replicationFactor, _rate, _force])
            Add(option);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (source, isDryRun) = (run.Get(_source), run.IsDryRun);
        var settings = new MirrorSettings(
            MirrorApi.PatternsOf(run, _topics),
            MirrorApi.PatternsOf(run, _excluded),
            MirrorApi.PatternsOf(run, _groups),
            (short?)run.Get(_replicationFactor),
            run.Get(_rate)
        );
        var api = await MirrorApi.OpenAsync(run, source);
        var receipt = await api.PostAsync(
            "start",
            new MirrorStart(settings, run.Get(_force), isDryRun),
            ApiJson.Default.MirrorStart
        );
        var error = receipt.IsApplied ? null : MirrorRows.FirstError(receipt.Problems);
        var row = new Row
        {
            { "source", source },
            { "topics", Cell.List(receipt.Topics) },
            { "groups", Cell.List(receipt.Groups) },
            { "problems", MirrorRows.TableOf(receipt.Problems) },
            {
                "status",
                receipt.IsApplied ? "done"
                : error is null ? "planned"
                : "failed"
            },
        };
        var selection =
            $"{DisplayFormat.Count(receipt.Topics.Count, "topic")} and {DisplayFormat.Count(receipt.Groups.Count, "group")} of {source}";
        var summary =
            receipt.IsApplied ? run.WithConnectionFlags($"Mirroring {selection}. Follow it with: raftlog mirror status")
            : error is null ? $"Ready to mirror {selection}."
            : $"Checked {selection}.";
        run.Output.ItemWithMessage("MirrorStart", row, [summary, .. MirrorRows.LinesOf(run, receipt.Problems)]);
        if (error is not null)
            throw new CliException(
                ExitCode.Conflict,
                isDryRun
                    ? $"The mirror of {source} would be incomplete."
                    : $"The mirror of {source} was not started or changed.",
                MirrorRows.Summarize(error),
                error.Advice
            );
    }
}
