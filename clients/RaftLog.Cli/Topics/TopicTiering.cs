using RaftLog.Admin.Models;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic tiering</c></summary>
internal sealed class TopicTiering : Verb
{
    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");

    public TopicTiering()
        : base(
            "tiering",
            "Show a topic's local and remote sizes, and the age of what is not uploaded.\nRaftLog only: it uses the admin API.",
            "raftlog topic tiering orders"
        ) => Add(_topic, NameKind.Topic);

    internal override async Task RunAsync(Invocation run)
    {
        var topic = await AdminApiCall.GetAsync(
            run,
            $"topics/{Uri.EscapeDataString(run.Get(_topic))}",
            ApiJson.Default.TopicDetail,
            TimeSpan.Zero
        );
        if (topic.Partitions.All(static each => each is { Tiering: null, Bytes: not null }))
            run.Terminal.WriteInfo(
                "The topic is not uploaded. Check tiering.url on the brokers, and remote.storage.enable on the topic."
            );
        run.Output.List(
            "TopicTiering",
            topic.Partitions.Select(static each => new Row
            {
                { "partition", each.Partition },
                { "start", each.StartOffset?.Value },
                { "localStart", (each.Tiering?.LocalStartOffset ?? each.StartOffset)?.Value },
                { "tieredEnd", each.Tiering?.TieredEndOffset?.Value },
                { "end", each.EndOffset?.Value },
                { "localBytes", Cell.Bytes(each.Bytes) },
                { "remoteBytes", Cell.Bytes(each.Tiering?.RemoteBytes) },
                { "uploadLagMs", each.Tiering?.UploadLagMs * TimeSpan.FromMilliseconds(1) },
                { "problem", each.Tiering?.Problem },
            }),
            "The topic has no partitions."
        );
    }
}
