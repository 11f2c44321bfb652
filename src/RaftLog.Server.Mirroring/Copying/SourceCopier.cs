using System.Collections.Concurrent;
using RaftLog.Client.Connections;
using RaftLog.Server.Mirroring.Sources;

namespace RaftLog.Server.Mirroring.Copying;

/// <summary>
/// Copies one source's partitions that this broker leads. Each round compares them with the source's leaders, and
/// assigns them to fetchers. It also watches the source's ends after a promotion.
/// </summary>
internal sealed class SourceCopier(SourceCluster source, CopyMemory memory, MirrorServices services)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MetadataAgeMax = TimeSpan.FromSeconds(5);

    /// <summary>The pause between metadata requests while errors last.</summary>
    private static readonly TimeSpan MetadataAgeMin = TimeSpan.FromMilliseconds(500);

    private readonly CopyRate _rate = new(services.Time);
    private readonly ProblemLogger _problems = new(source.Name, services.Logger);
    private readonly ConcurrentDictionary<RaftGroupId, CopyProgress> _progress = [];
    private readonly Dictionary<BrokerAddress, SourceFetcher> _fetchers = [];
    private Dictionary<RaftGroupId, (Term Term, PartitionCopy Copy)> _copies = [];
    private volatile bool _isMetadataStale;
    private long _refreshedAt;

    internal async Task RunAsync(CancellationToken stopping)
    {
        await Rounds.RunAsync(RunRoundAsync, services.Time, services.Logger, stopping);
        _copies = [];
        await AssignAsync();
    }

    /// <summary>Thread-safe.</summary>
    internal MirrorPartition Describe(LedPartition led) =>
        _progress.TryGetValue(led.Partition.Id, out var progress)
            ? progress.AddTo(led.Describe(), services.NowMs)
            : led.Describe();

    private async Task<TimeSpan> RunRoundAsync(CancellationToken ct)
    {
        var image = services.Cluster.Image;
        var mirror = image.Mirrors.GetValueOrDefault(source.Name);
        var led = (mirror is null ? [] : LedPartition.Of(image, mirror, services.Partitions)).ToDictionary(
            static each => each.Partition.Id
        );
        _rate.Limit(mirror?.BytesPerSecondMax ?? 0);
        foreach (var id in _progress.Keys.Where(id => !led.ContainsKey(id)))
            _progress.TryRemove(id, out _);
        var ended = _copies
            .Where(each =>
                !(led.GetValueOrDefault(each.Key) is { IsCopied: true } current && Continues(each.Value, current))
            )
            .ToList();
        foreach (var (id, _) in ended)
        {
            _copies.Remove(id);
            _progress.GetValueOrDefault(id)?.Interrupted();
        }

        if (ended.Count > 0)
            await AssignAsync();
        List<LedPartition> wanted = [.. led.Values.Where(static each => each.IsCopied || each.IsPromoted)];
        var isUrgent =
            _isMetadataStale || wanted.Exists(each => each.IsCopied && !_copies.ContainsKey(each.Partition.Id));
        if (
            mirror is not null
            && services.Time.GetElapsedTime(_refreshedAt) >= (isUrgent ? MetadataAgeMin : MetadataAgeMax)
        )
        {
            if (wanted.Count > 0)
                await RefreshAsync(mirror, wanted, ct);
            _problems.Log(led.Values.Select(Describe).SelectMany(MirrorReports.ProblemsOf));
        }

        return Interval;

        static bool Continues((Term Term, PartitionCopy Copy) copy, LedPartition led) =>
            copy.Copy.Local == led.Partition && copy.Term == led.Partition.Status.LeaderEpoch;
    }

    private async Task RefreshAsync(MirrorImage mirror, List<LedPartition> wanted, CancellationToken ct)
    {
        _isMetadataStale = false;
        var copied = wanted.FindAll(static each => each.IsCopied);
        copied.ForEach(each => ProgressOf(each));
        try
        {
            var metadata = await source.ReadMetadataAsync(
                wanted.Select(static each => each.Partition.Name.Topic).Distinct(),
                ct
            );
            Route(metadata.RequireClusterOf(mirror), copied);
            await AssignAsync();
            await WatchAsync(metadata, wanted.FindAll(static each => each.IsPromoted), ct);
        }
        catch (SourceException e)
        {
            // The other partitions keep their leaders, unless those belong to another cluster.
            if (e.Problem.Code == Problems.OtherClusterCode)
            {
                _copies = [];
                await AssignAsync();
            }

            foreach (var each in copied.Where(each => !_copies.ContainsKey(each.Partition.Id)))
                ProgressOf(each).Blocked(e.Problem, services.NowMs, isTransient: false);
        }
        finally
        {
            _refreshedAt = services.Time.GetTimestamp();
        }
    }

    private void Route(SourceMetadata metadata, List<LedPartition> copied)
    {
        foreach (var led in copied)
        {
            var (partition, progress) = (led.Partition, ProgressOf(led));
            var (leader, problem) = metadata.FindLeader(partition.Name, led.Origin);
            if (leader is null)
            {
                _copies.Remove(partition.Id);
                progress.Blocked(
                    problem ?? Problems.NoSourceLeader,
                    services.NowMs,
                    isTransient: problem != Problems.Recreated
                );
            }
            else if (!_copies.TryGetValue(partition.Id, out var current) || current.Copy.Source.Leader != leader)
            {
                progress.Interrupted();
                _copies[partition.Id] = (
                    partition.Status.LeaderEpoch,
                    new PartitionCopy(
                        source.Name,
                        partition,
                        new(partition.Name, led.Origin.SourceTopicId, leader),
                        progress,
                        services
                    )
                    {
                        RefreshMetadata = () => _isMetadataStale = true,
                    }
                );
            }
        }
    }

    private async Task AssignAsync()
    {
        var byBroker = _copies
            .Values.Select(static each => each.Copy)
            .ToLookup(static copy => copy.Source.Leader.Broker);
        foreach (var (broker, fetcher) in _fetchers.Where(each => !byBroker.Contains(each.Key)).ToList())
        {
            _fetchers.Remove(broker);
            await fetcher.DisposeAsync();
        }

        foreach (var copies in byBroker)
        {
            if (_fetchers.TryGetValue(copies.Key, out var fetcher))
                fetcher.Assign([.. copies]);
            else
                _fetchers.Add(copies.Key, new SourceFetcher([.. copies], source.Leaders, _rate, memory, services));
        }
    }

    /// <summary>An unreachable source is not an error here, because it may have been shut down.</summary>
    private async Task WatchAsync(SourceMetadata metadata, List<LedPartition> promoted, CancellationToken ct)
    {
        var partitions =
            from led in promoted
            let leader = metadata.FindLeader(led.Partition.Name, led.Origin).Leader
            where leader is not null
            select new SourcePartition(led.Partition.Name, led.Origin.SourceTopicId, leader);
        var ends = await source.Leaders.ReadOffsetsAsync(partitions, SourceLeaders.Latest, ct);
        foreach (var led in promoted)
        {
            if (ends.TryGetValue(led.Partition.Name, out var found) && found.Problem is null)
                ProgressOf(led).Saw(found.Offset, services.NowMs);
            else if (
                metadata.FindLeader(led.Partition.Name, led.Origin).Problem is var problem
                && (problem == Problems.Deleted || problem == Problems.Recreated)
            )
                ProgressOf(led).ForgetSourceEnd();
        }
    }

    private CopyProgress ProgressOf(LedPartition led) =>
        _progress.GetOrAdd(led.Partition.Id, _ => new CopyProgress(services.NowMs));
}
