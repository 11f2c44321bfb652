using RaftLog.Admin.Models;

namespace RaftLog.Cli.Mirrors;

/// <summary><c>raftlog mirror stop</c></summary>
internal sealed class MirrorStopVerb : Verb
{
    private readonly Argument<string> _source = MirrorApi.SourceArgument();

    public MirrorStopVerb()
        : base(
            "stop",
            $"Pause a mirror. Its topics stay read-only, and are not created again if you delete them.\n{MirrorApi.RaftLogOnly}",
            "raftlog mirror stop kafka"
        ) => Add(_source);

    internal override async Task RunAsync(Invocation run)
    {
        var api = await MirrorApi.OpenAsync(run, run.Get(_source));
        var topics = (await StopAsync(isDryRun: true)).Topics;
        var subject = $"the mirror of {api.Source}, which has {DisplayFormat.Count(topics.Count, "topic")}";
        await run.ApplyAsync(
            "MirrorStop",
            new PlannedChange(
                $"stop {subject}",
                $"Stopped {subject}.",
                new Row { { "source", api.Source }, { "topics", Cell.List(topics) } },
                () => StopAsync(isDryRun: false)
            )
        );

        Task<MirrorReceipt> StopAsync(bool isDryRun) =>
            api.PostAsync("stop", new MirrorStop(isDryRun), ApiJson.Default.MirrorStop);
    }
}
