using Microsoft.Extensions.Logging;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using RaftLog.Storage.Log;

namespace RaftLog.Server.KafkaApi.Handlers;

/// <summary>ListOffsets (key 2), versions 1-11.</summary>
/// <remarks>
/// Earliest and latest offsets come from memory; timestamp searches read the log on I/O threads. v2 adds the isolation
/// level; v4 adds the leader epoch; v6 is flexible; v7 adds the max-timestamp query; v8 adds the earliest-local query;
/// v9 adds the latest-tiered query; v11 adds the earliest-pending-upload query. Timestamp searches continue
/// asynchronously in the object store. Queries that depend on the high watermark wait for a
/// quorum to confirm leadership, so a deposed leader cannot return stale offsets. Divergences from Kafka: none.
/// </remarks>
internal sealed class ListOffsetsHandler(
    IAuthorizer authorizer,
    IClusterMetadata cluster,
    IPartitionLookup partitions,
    IBlockingThreads blocking,
    TimeProvider time,
    ILogger logger
) : RequestHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;
    private const long EarliestPendingUpload = -6;

    protected override void Handle(RequestContext context, ListOffsetsRequest request)
    {
        var search = new Search(this, cluster, logger, context, request, new RemoteOffsetSearches(time));
        var confirmed = search.ConfirmAsync(authorizer, partitions, time);
        if (confirmed.IsCompletedSuccessfully)
            RunSearch(search, context, request);
        else
            _ = RunSearchAfterAsync(confirmed, search, context, request);
    }

    protected override ListOffsetsResponse BuildErrorResponse(
        RequestContext context,
        ListOffsetsRequest request,
        ErrorCode error
    ) => Build(request, (_, _) => Failed(error));

    private static ListOffsetsResponse Build(
        ListOffsetsRequest request,
        Func<
            ListOffsetsRequest.ListOffsetsTopic,
            ListOffsetsRequest.ListOffsetsPartition,
            ListOffsetsResponse.ListOffsetsPartitionResponse
        > buildRow
    )
    {
        var response = new ListOffsetsResponse();
        foreach (var topic in request.Topics)
        {
            var rows = new ListOffsetsResponse.ListOffsetsTopicResponse { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                var row = buildRow(topic, partition);
                row.PartitionIndex = partition.PartitionIndex;
                rows.Partitions.Add(row);
            }

            response.Topics.Add(rows);
        }

        return response;
    }

    private static ListOffsetsResponse.ListOffsetsPartitionResponse Failed(ErrorCode error) =>
        new()
        {
            ErrorCode = error,
            Timestamp = -1,
            Offset = -1,
            LeaderEpoch = -1,
        };

    private static ListOffsetsResponse.ListOffsetsPartitionResponse At(Offset offset, long timestamp, Term epoch) =>
        new()
        {
            Timestamp = timestamp,
            Offset = offset.Value,
            LeaderEpoch = epoch.Value,
        };

    /// <summary>
    /// True if the result depends on the high watermark, or if a new leader may not know the latest trim to be
    /// committed.
    /// </summary>
    private static bool NeedsConfirmation(long timestamp, in PartitionStatus status) =>
        timestamp is Latest or MaxTimestamp or >= 0 || !status.CanServe;

    private async Task RunSearchAfterAsync(
        Task confirmed,
        Search search,
        RequestContext context,
        ListOffsetsRequest request
    )
    {
        // Ignore exceptions: a failure leaves its partition unconfirmed.
        await confirmed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        RunSearch(search, context, request);
    }

    private void RunSearch(Search search, RequestContext context, ListOffsetsRequest request)
    {
        if (!search.NeedsDisk)
            search.Execute();
        else if (!blocking.TryRun(search))
            context.Respond(BuildErrorResponse(context, request, ErrorCode.RequestTimedOut));
    }

    /// <summary>Returns the first API version that supports the given timestamp value.</summary>
    private static short VersionOf(long timestamp) =>
        timestamp switch
        {
            >= Earliest => 1,
            MaxTimestamp => 7,
            EarliestLocal => 8,
            LatestTiered => 9,
            EarliestPendingUpload => 11,
            _ => short.MaxValue,
        };

    private ListOffsetsResponse.ListOffsetsPartitionResponse FindOffset(
        RequestContext context,
        ListOffsetsRequest request,
        MetadataImage image,
        string topicName,
        ListOffsetsRequest.ListOffsetsPartition requested,
        HashSet<Partition> confirmed,
        RemoteOffsetSearches remote
    )
    {
        if (!authorizer.AllowsTopic(context, AclOperation.Describe, topicName))
            return Failed(ErrorCode.TopicAuthorizationFailed);
        if (
            !image.TryGetTopic(topicName, out var topic)
            || (uint)requested.PartitionIndex >= (uint)topic.Partitions.Length
        )
            return Failed(ErrorCode.UnknownTopicOrPartition);
        if (context.Version < VersionOf(requested.Timestamp))
            return Failed(ErrorCode.UnsupportedVersion);
        if (!partitions.TryGet(topic.GroupOf(requested.PartitionIndex), out var partition))
            return Failed(ErrorCode.NotLeaderOrFollower);
        var status = partition.Status;
        var error = Leadership.CheckEpoch(status, requested.CurrentLeaderEpoch);
        if (error == ErrorCode.None)
            error = Leadership.CheckLeader(status);
        if (error != ErrorCode.None)
            return Failed(error);
        if (NeedsConfirmation(requested.Timestamp, status) && !(status.CanServe && confirmed.Contains(partition)))
            return Failed(ErrorCode.OffsetNotAvailable);
        try
        {
            var row = Find(partition, status, requested.Timestamp, request.IsolationLevel == 1);
            if (requested.Timestamp is >= 0 or MaxTimestamp)
                remote.Add(partition, requested.Timestamp == MaxTimestamp ? null : requested.Timestamp, row);
            return row;
        }
        catch (Exception e) when (e is StorageFailedException or LogCorruptException)
        {
            // The client's retry finds either a repaired log or a new leader.
            return Failed(ErrorCode.KafkaStorageError);
        }
    }

    private static ListOffsetsResponse.ListOffsetsPartitionResponse Find(
        Partition partition,
        in PartitionStatus status,
        long timestamp,
        bool onlyStable
    )
    {
        switch (timestamp)
        {
            case Latest:
                return At(onlyStable ? status.LastStableOffset : status.HighWatermark, -1, status.LeaderEpoch);
            case Earliest:
                return AtOffset(status.LogStartOffset);
            case EarliestLocal:
                return AtOffset(partition.Tiering.Status.LocalStartOffset);
            case LatestTiered:
                return AtOffset(partition.Tiering.Status.TieredEndOffset - 1);
            case EarliestPendingUpload:
                return AtOffset(
                    partition.Tiering.Status.TieredEndOffset is { } next
                        ? Offset.Max(next, status.LogStartOffset)
                        : null
                );
        }

        // Ignore matches beyond the last offset that this isolation level may read.
        var end = onlyStable ? status.LastStableOffset : status.HighWatermark;
        var found =
            timestamp == MaxTimestamp
                ? partition.FindMaxTimestamp(end)
                : partition.FindByTimestamp(timestamp, onlyStable);
        return found is { } record && record.Offset < end
            ? At(record.Offset, record.TimestampMs, record.LeaderEpoch)
            : Failed(ErrorCode.None);

        ListOffsetsResponse.ListOffsetsPartitionResponse AtOffset(Offset? offset) =>
            offset is { } known ? At(known, -1, partition.EpochAt(known)) : Failed(ErrorCode.None);
    }

    /// <summary>Executes one request, inline or on an I/O thread.</summary>
    private sealed class Search(
        ListOffsetsHandler handler,
        IClusterMetadata cluster,
        ILogger logger,
        RequestContext context,
        ListOffsetsRequest request,
        RemoteOffsetSearches remote
    ) : IThreadPoolWorkItem
    {
        /// <summary>An upper bound on quorum confirmation. The Raft group normally times out first.</summary>
        private static readonly TimeSpan ConfirmationTimeout = TimeSpan.FromSeconds(5);

        private readonly HashSet<TopicPartition> _repeated = FindRepeated(request);
        private readonly List<(Partition Partition, Task<Offset?> Read)> _reads = [];

        /// <summary>Confirms leadership of the requested partitions with a quorum. Faults on timeout.</summary>
        internal Task<Offset?[]> ConfirmAsync(IAuthorizer authorizer, IPartitionLookup partitions, TimeProvider time)
        {
            var image = cluster.Image;
            foreach (var topic in request.Topics)
            {
                if (!image.TryGetTopic(topic.Name, out var known))
                    continue;

                // Skip unauthorized topics: the confirmation delay would reveal that they exist.
                if (!authorizer.AllowsTopic(context, AclOperation.Describe, topic.Name, OnDenial.Omit))
                    continue;
                foreach (var requested in topic.Partitions)
                {
                    if (
                        partitions.TryGet(known.GroupOf(requested.PartitionIndex), out var partition)
                        && partition.Status is { IsLeader: true } status
                        && NeedsConfirmation(requested.Timestamp, status)
                    )
                        _reads.Add((partition, partition.ConfirmReadAsync()));
                }
            }

            var all = Task.WhenAll(_reads.Select(static read => read.Read));
            return all.IsCompleted ? all : all.WaitAsync(ConfirmationTimeout, time);
        }

        internal bool NeedsDisk
        {
            get
            {
                foreach (var topic in request.Topics)
                {
                    foreach (var partition in topic.Partitions)
                    {
                        if (partition.Timestamp is >= 0 or MaxTimestamp)
                            return true;
                    }
                }

                return false;
            }
        }

        public void Execute() => _ = RespondAsync();

        private async Task RespondAsync()
        {
            try
            {
                var image = cluster.Image;
                var confirmed = _reads
                    .Where(static read => read.Read is { IsCompletedSuccessfully: true, Result: not null })
                    .Select(static read => read.Partition)
                    .ToHashSet();
                var response = Build(request, (topic, partition) => FindOffset(image, topic, partition, confirmed));
                await remote.Completion;
                context.Respond(response);
            }
#pragma warning disable CA1031 // The request's exception boundary on the continuation thread.
            catch (Exception e)
#pragma warning restore CA1031
            {
                HandlerFailure.Report(logger, handler, context, request, e);
            }
        }

        private ListOffsetsResponse.ListOffsetsPartitionResponse FindOffset(
            MetadataImage image,
            ListOffsetsRequest.ListOffsetsTopic topic,
            ListOffsetsRequest.ListOffsetsPartition partition,
            HashSet<Partition> confirmed
        )
        {
            // KP-4: duplicate entries for a partition are ambiguous.
            var row = _repeated.Contains(new TopicPartition(topic.Name, partition.PartitionIndex))
                ? Failed(ErrorCode.InvalidRequest)
                : handler.FindOffset(context, request, image, topic.Name, partition, confirmed, remote);
            context.RecordError(row.ErrorCode);
            return row;
        }

        private static HashSet<TopicPartition> FindRepeated(ListOffsetsRequest request)
        {
            HashSet<TopicPartition> seen = [];
            HashSet<TopicPartition> repeated = [];
            foreach (var topic in request.Topics)
            {
                foreach (var partition in topic.Partitions)
                {
                    var key = new TopicPartition(topic.Name, partition.PartitionIndex);
                    if (!seen.Add(key))
                        repeated.Add(key);
                }
            }

            return repeated;
        }
    }
}
