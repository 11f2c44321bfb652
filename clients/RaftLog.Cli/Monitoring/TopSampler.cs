using System.Diagnostics;
using RaftLog.Admin;
using RaftLog.Admin.Models;
using RaftLog.Admin.Status;
using RaftLog.Cli.Groups;
using RaftLog.Cli.Status;
using RaftLog.Cli.Topics;

namespace RaftLog.Cli.Monitoring;

/// <summary>Reads the offsets and counters from which <c>raftlog top</c> computes rates.</summary>
internal sealed class TopSampler(Invocation run, TopicSelection selection)
{
    /// <summary>
    /// The admin endpoint's error in the first sample. It is not called again, because it is often unreachable by
    /// design.
    /// </summary>
    private string? _adminError;

    internal async Task<TopSample> TakeFirstAsync()
    {
        var sample = await TakeAsync();
        _adminError = sample.Overview is null ? sample.Notes[0] : null;
        return sample;
    }

    /// <summary>Returns an empty sample after a failure, so that the view outlives an outage.</summary>
    internal async Task<TopSample> TakeNextAsync()
    {
        try
        {
            return await TakeAsync();
        }
        catch (RaftLogException e) when (e.IsRetriable)
        {
            return new TopSample(null, [], [], Stopwatch.GetTimestamp(), [e.Message]);
        }
    }

    private async Task<TopSample> TakeAsync()
    {
        var described = await selection.DescribeAsync(run);
        var (client, notes) = (await run.ConnectAsync(), new List<string>());
        var overview = await ReadOverviewAsync(notes);

        // Metadata keeps naming dead leaders, and each lookup at a dead leader would wait for its timeout.
        var status = await LiveStatus.ReadAsync(client.Admin, new StatusQuery(), run.Token);
        if (status?.StaleNotice is { } notice)
            notes.Add(notice);
        var reader = new GroupLagReader(run, client, status) { ReadsAges = false };
        var topics = await ConcurrentQueries.ForEachAsync(run, described, async topic =>
        {
            var offsets = await reader.OffsetsOfAsync(topic.Name);
            return new TopSample.TopicEnd(
                topic,
                NullableMath.Sum(Enumerable.Range(0, topic.Partitions.Count).Select(index => offsets?.EndOf(index))),
                Stopwatch.GetTimestamp()
            );
        });

        var listed = await BestEffortQuery.RunAsync(run, "the groups", ct =>
            client.Admin.ListGroupsAsync(ct).ToListAsync(ct).AsTask()
        );
        if (listed is null)
            notes.Add("The groups are unknown, because a coordinator did not respond.");
        var names = described.Select(static topic => topic.Name).ToHashSet();
        var groups = (await reader.SummarizeAsync(listed ?? []))
            .Select(group => group with { Partitions = [.. group.Partitions.Where(p => names.Contains(p.Name.Topic))] })
            .Where(group => group.Partitions.Count > 0 || run.Get(selection.Topics) is null or []);
        return new TopSample(overview, topics, [.. groups], Stopwatch.GetTimestamp(), notes);
    }

    private async Task<Overview?> ReadOverviewAsync(List<string> notes)
    {
        try
        {
            if (_adminError is null)
                return await AdminApiCall.GetAsync(run, "overview", ApiJson.Default.Overview, TimeSpan.Zero);
            notes.Add(_adminError);
        }
        catch (CliException e)
        {
            notes.Add($"Health and broker traffic are unknown. {e.Message}");
        }

        return null;
    }
}
