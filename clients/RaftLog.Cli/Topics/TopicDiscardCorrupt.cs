using System.Globalization;
using System.Text.Json;
using RaftLog.Admin;
using RaftLog.Admin.Models;

namespace RaftLog.Cli.Topics;

/// <summary><c>raftlog topic discard-corrupt</c></summary>
internal sealed class TopicDiscardCorrupt : Verb
{
    private const string Kind = "CorruptRangeDiscard";

    private const string MarkerWarning =
        "A discarded batch may have been a transaction marker. So the transactions that were open at a range's start "
        + "are aborted in this partition, even if they were committed.";

    private const int ListingsMax = 5;

    private static readonly TimeSpan ListingInterval = TimeSpan.FromMilliseconds(500);

    private readonly Argument<string> _topic = Values.NameArgument("topic", "The topic.");
    private readonly Option<int?> _partition = Values.Number("--partition", "The partition.", 0, int.MaxValue, "-p");

    public TopicDiscardCorrupt()
        : base(
            "discard-corrupt",
            "Report a partition's corrupt offsets, and discard them if no replica has an intact copy.\nRaftLog only: it uses the admin API.",
            "raftlog topic discard-corrupt orders --partition 0 --dry-run",
            "raftlog topic discard-corrupt orders --partition 0"
        )
    {
        Add(_topic, NameKind.Topic);
        Add(_partition);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var (topic, index) = (run.Get(_topic), run.Get(_partition) ?? throw run.UsageError("--partition is missing."));
        var name = string.Create(CultureInfo.InvariantCulture, $"{topic}-{index}");
        var path = string.Create(
            CultureInfo.InvariantCulture,
            $"topics/{Uri.EscapeDataString(topic)}/partitions/{index}/corrupt-ranges"
        );
        var (url, list) = await ListAsync(run, path);
        if (list.Ranges.Count == 0)
        {
            run.Output.List(
                Kind,
                [],
                run.WithConnectionFlags(
                    $"Broker {list.Leader}, the leader of {name}, knows of no corrupt range. It checks only the records that were read since it started. "
                        + $"To read them all: raftlog consume {topic} -p {index} --until end >/dev/null"
                )
            );
            return;
        }

        var records = list.Ranges.Sum(static range => range.Records);
        var row = new Row
        {
            { "topic", topic },
            { "partition", index },
            { "leader", list.Leader },
            { "records", records },
            { "ranges", Cell.Table(list.Ranges.Select(RowOf)) },
        };
        var ranges = DisplayFormat.Count(list.Ranges.Count, "corrupt range");
        if (FindBlockingError(list.Ranges) is { } blockingError)
        {
            row.Add("status", "failed");
            run.Output.Begin(Kind);
            run.Output.AddWithMessage(row, $"{name} has {ranges}.");
            throw blockingError;
        }

        if (records > 0)
            run.Terminal.WriteLines($"Warning: {MarkerWarning}");
        var what = $"{ranges} of {name} with up to {DisplayFormat.Count(records, "record")}";
        var discard = new CorruptRangeDiscard([.. list.Ranges.Select(OffsetRange.Of)]);
        await run.ConfirmAndApplyAtAsync(
            url.ToString(),
            Kind,
            new PlannedChange($"permanently discard {what}", $"Discarded {what}.", row, () =>
                DiscardAsync(run, url, path, new(topic, index), discard)
            )
        );
    }

    private static async Task DiscardAsync(
        Invocation run,
        Uri url,
        string path,
        TopicPartition name,
        CorruptRangeDiscard discard
    )
    {
        try
        {
            await AdminApiCall.PostAsync(
                run,
                url,
                $"{path}/discard",
                discard,
                ApiJson.Default.CorruptRangeDiscard,
                AdminContract.DiscardTimeout
            );
        }
        catch (CliException e) when (e.Code is not null)
        {
            var exitCode = e.Code == ErrorCode.KafkaStorageError.ProtocolName() ? ExitCode.Failed : e.ExitCode;
            var advice =
                $"To see the ranges that remain: raftlog topic discard-corrupt {name.Topic} --partition {name.Partition} --dry-run";
            throw new CliException(exitCode, $"Discarding the corrupt ranges of {name} failed.", e.Reason, advice)
            {
                Code = e.Code,
            };
        }
    }

    /// <summary>
    /// Lists the corrupt ranges. Each request returns their last known states and starts a new repair attempt. The
    /// request is therefore repeated, a limited number of times, until every range is reported as lost.
    /// </summary>
    private static async Task<(Uri Url, CorruptRangeList List)> ListAsync(Invocation run, string path)
    {
        for (var listings = 1; ; listings++)
        {
            var (url, list) = await AdminApiCall.GetForChangeAsync(run, path, ApiJson.Default.CorruptRangeList);
            if (listings == ListingsMax || FindBlockingError(list.Ranges) is null)
                return (url, list);
            await Task.Delay(ListingInterval, run.Token);
        }
    }

    /// <summary>
    /// Returns an error that explains why the corrupt ranges cannot be discarded yet, or null if every range is lost.
    /// </summary>
    private static CliException? FindBlockingError(IReadOnlyList<CorruptRangeDetail> ranges)
    {
        if (ranges.All(static range => range.State == CorruptRangeState.Lost))
            return null;
        var awaited = ranges.SelectMany(static range => range.AwaitedBrokers).Distinct().ToList();
        var (why, advice) =
            awaited.Count == 0
                ? (
                    "The leader is examining a range, or repairing it from another replica.",
                    "Wait a few seconds, then repeat this command."
                )
                : (
                    $"An intact copy may be on {Phrases.Brokers(awaited)}, which did not respond.",
                    $"Start {Phrases.Brokers(awaited)}, then repeat this command. If a broker's disk is lost, start that broker with an empty data directory."
                );
        return new CliException(ExitCode.Conflict, "Nothing was discarded.", why, advice);
    }

    private static Row RowOf(CorruptRangeDetail range) =>
        new()
        {
            { "firstOffset", range.FirstOffset.Value },
            { "endOffset", range.EndOffset.Value },
            { "records", range.Records },
            { "state", JsonNamingPolicy.CamelCase.ConvertName(range.State.ToString()) },
            { "awaitedBrokers", Cell.List(range.AwaitedBrokers) },
            { "problem", range.Problem },
            { "path", range.Path, ColumnVisibility.Wide },
        };
}
