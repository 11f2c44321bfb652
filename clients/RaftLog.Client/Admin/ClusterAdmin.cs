using RaftLog.Client.Connections;

namespace RaftLog.Client.Admin;

/// <summary>Implements the broker, metadata quorum and feature operations of <see cref="AdminClient"/>.</summary>
internal sealed class ClusterAdmin(AdminCalls calls)
{
    private const string MetadataTopic = "__cluster_metadata";

    internal async Task<ClusterDescription> DescribeAsync(CancellationToken ct)
    {
        var retryDeadline = calls.NewDeadline("Describing the cluster");
        DescribeClusterResponse response;
        try
        {
            response = await RequestAsync(withFenced: true).ConfigureAwait(false);
        }
        catch (RaftLogException e) when (e.ErrorCode == ErrorCode.InvalidRequest)
        {
            // The broker's API version lacks IncludeFencedBrokers (KIP-1073).
            response = await RequestAsync(withFenced: false).ConfigureAwait(false);
        }

        return new ClusterDescription
        {
            ClusterId = response.ClusterId,
            Controller = response.ControllerId,
            Brokers =
            [
                .. response
                    .Brokers.OrderBy(static b => b.BrokerId)
                    .Select(static b => new BrokerDescription
                    {
                        Id = b.BrokerId,
                        Host = b.Host,
                        Port = b.Port,
                        Rack = b.Rack,
                        IsFenced = b.IsFenced,
                    }),
            ],
        };

        Task<DescribeClusterResponse> RequestAsync(bool withFenced) =>
            calls.ReadAnyAsync<DescribeClusterRequest, DescribeClusterResponse>(
                retryDeadline,
                new DescribeClusterRequest { IncludeFencedBrokers = withFenced },
                static r => AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
                ct
            );
    }

    /// <summary>Describes the replicas of these partitions, or all replicas if they are null.</summary>
    internal async Task<List<LogDirDescription>> DescribeLogDirsAsync(
        int broker,
        IEnumerable<TopicPartition>? partitions,
        CancellationToken ct
    )
    {
        var topics = partitions
            ?.GroupBy(static each => each.Topic, static each => each.Partition)
            .Select(static topic => new DescribeLogDirsRequest.DescribableLogDirTopic
            {
                Topic = topic.Key,
                Partitions = [.. topic],
            });
        var response = await calls
            .ReadBrokerAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(
                $"Describing the log directories of broker {broker}",
                broker,
                new DescribeLogDirsRequest { Topics = topics?.ToList() },
                static r => AdminCalls.ProblemOf(r.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        return response.Results.ConvertAll(LogDirOf);
    }

    internal async Task<List<ApiDescription>> DescribeApisAsync(int broker, CancellationToken ct)
    {
        var response = await calls
            .ReadBrokerAsync<ApiVersionsRequest, ApiVersionsResponse>(
                $"Listing the API versions of broker {broker}",
                broker,
                BrokerApiVersions.NewRequest(),
                static r => AdminCalls.ProblemOf(r.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        return
        [
            .. response
                .ApiKeys.OrderBy(static a => a.ApiKey)
                .Select(static a => new ApiDescription
                {
                    Key = a.ApiKey,
                    Name = Enum.GetName((ApiKey)a.ApiKey),
                    VersionMin = a.MinVersion,
                    VersionMax = a.MaxVersion,
                }),
        ];
    }

    internal Task UnregisterAsync(int broker, CancellationToken ct) =>
        calls.RequestAnyAsync<UnregisterBrokerRequest, UnregisterBrokerResponse>(
            calls.NewDeadline($"Unregistering broker {broker}"),
            new UnregisterBrokerRequest { BrokerId = broker },
            static (r, mayHaveSucceeded) =>
                r.ErrorCode == ErrorCode.BrokerIdNotRegistered && mayHaveSucceeded
                    ? null
                    : AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
            ct
        );

    internal async Task<QuorumDescription> DescribeQuorumAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<DescribeQuorumRequest, DescribeQuorumResponse>(
                calls.NewDeadline("Describing the metadata quorum"),
                new DescribeQuorumRequest
                {
                    Topics = [new() { TopicName = MetadataTopic, Partitions = [new() { PartitionIndex = 0 }] }],
                },
                static r =>
                    AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage)
                    ?? AdminCalls.ProblemOf(
                        r.Topics[0].Partitions[0].ErrorCode,
                        r.Topics[0].Partitions[0].ErrorMessage
                    ),
                ct
            )
            .ConfigureAwait(false);
        var quorum = response.Topics[0].Partitions[0];
        return new QuorumDescription
        {
            Leader = quorum.LeaderId,
            LeaderEpoch = quorum.LeaderEpoch,
            HighWatermark = quorum.HighWatermark,
            Voters = MembersOf(quorum.CurrentVoters),
            Observers = MembersOf(quorum.Observers),
        };
    }

    internal Task AddVoterAsync(NewVoter voter, CancellationToken ct) =>
        calls.RequestAnyAsync<AddRaftVoterRequest, AddRaftVoterResponse>(
            calls.NewDeadline($"Adding voter {voter.Id}"),
            new AddRaftVoterRequest
            {
                ClusterId = null,
                TimeoutMs = calls.TimeoutMs,
                VoterId = voter.Id,
                VoterDirectoryId = voter.DirectoryId,
                Listeners =
                [
                    .. voter.Listeners.Select(static l => new AddRaftVoterRequest.Listener
                    {
                        Name = l.Key,
                        Host = l.Value.Host,
                        Port = (ushort)l.Value.Port,
                    }),
                ],
            },
            static (r, mayHaveSucceeded) =>
                r.ErrorCode == ErrorCode.DuplicateVoter && mayHaveSucceeded
                    ? null
                    : AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
            ct
        );

    internal Task RemoveVoterAsync(int voter, Guid directoryId, CancellationToken ct) =>
        calls.RequestAnyAsync<RemoveRaftVoterRequest, RemoveRaftVoterResponse>(
            calls.NewDeadline($"Removing voter {voter}"),
            new RemoveRaftVoterRequest
            {
                ClusterId = null,
                VoterId = voter,
                VoterDirectoryId = directoryId,
            },
            static (r, mayHaveSucceeded) =>
                r.ErrorCode == ErrorCode.VoterNotFound && mayHaveSucceeded
                    ? null
                    : AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage),
            ct
        );

    internal async Task<Dictionary<string, FeatureDescription>> DescribeFeaturesAsync(CancellationToken ct)
    {
        var response = await calls
            .ReadAnyAsync<ApiVersionsRequest, ApiVersionsResponse>(
                calls.NewDeadline("Describing features"),
                BrokerApiVersions.NewRequest(),
                static r => AdminCalls.ProblemOf(r.ErrorCode),
                ct
            )
            .ConfigureAwait(false);
        var features = new Dictionary<string, FeatureDescription>();
        foreach (var feature in response.SupportedFeatures)
            features[feature.Name] = new FeatureDescription
            {
                LevelMin = feature.MinVersion,
                LevelMax = feature.MaxVersion,
            };
        foreach (var feature in response.FinalizedFeatures)
            features[feature.Name] = (features.GetValueOrDefault(feature.Name) ?? new FeatureDescription()) with
            {
                Level = feature.MaxVersionLevel,
            };
        return features;
    }

    internal async Task UpgradeFeaturesAsync(
        IReadOnlyDictionary<string, short> levels,
        bool validateOnly,
        CancellationToken ct
    )
    {
        var retryDeadline = calls.NewDeadline("Upgrading features");

        // Reject downgrades here, because RaftLog would accept a lower level.
        foreach (var (name, feature) in await DescribeFeaturesAsync(ct).ConfigureAwait(false))
        {
            if (levels.TryGetValue(name, out var level) && level < feature.Level)
                throw retryDeadline.Failure(
                    new Problem(
                        ErrorCode.InvalidUpdateVersion,
                        Detail: $"Feature {name} is at level {feature.Level} and cannot be downgraded to {level}."
                    )
                );
        }

        await calls
            .RequestAnyAsync<UpdateFeaturesRequest, UpdateFeaturesResponse>(
                retryDeadline,
                new UpdateFeaturesRequest
                {
                    TimeoutMs = calls.TimeoutMs,
                    ValidateOnly = validateOnly,
                    FeatureUpdates =
                    [
                        .. levels.Select(static l => new UpdateFeaturesRequest.FeatureUpdateKey
                        {
                            Feature = l.Key,
                            MaxVersionLevel = l.Value,
                        }),
                    ],
                },
                static (r, _) =>
                    AdminCalls.ProblemOf(r.ErrorCode, r.ErrorMessage)
                    ?? AdminCalls.FirstProblem(r.Results.Select(static f => (f.ErrorCode, f.ErrorMessage))),
                ct
            )
            .ConfigureAwait(false);
    }

    private static LogDirDescription LogDirOf(DescribeLogDirsResponse.DescribeLogDirsResult directory)
    {
        var replicas = new Dictionary<TopicPartition, ReplicaDescription>();
        foreach (var topic in directory.Topics)
        {
            foreach (var row in topic.Partitions)
                replicas[new TopicPartition(topic.Name, row.PartitionIndex)] = new ReplicaDescription
                {
                    Bytes = row.PartitionSize,
                    OffsetLag = row.OffsetLag,
                };
        }

        return new LogDirDescription
        {
            Path = directory.LogDir,
            IsOffline = directory.ErrorCode != ErrorCode.None,
            TotalBytes = directory.TotalBytes < 0 ? null : directory.TotalBytes,
            UsableBytes = directory.UsableBytes < 0 ? null : directory.UsableBytes,
            Replicas = replicas,
        };
    }

    private static List<QuorumMember> MembersOf(List<DescribeQuorumResponse.ReplicaState> members) =>
        [
            .. members
                .OrderBy(static m => m.ReplicaId)
                .Select(static m => new QuorumMember
                {
                    Id = m.ReplicaId,
                    DirectoryId = m.ReplicaDirectoryId,
                    LogEndOffset = m.LogEndOffset,
                    LastHeardAt = AdminCalls.TimeOf(m.LastFetchTimestamp),
                    LastCaughtUpAt = AdminCalls.TimeOf(m.LastCaughtUpTimestamp),
                }),
        ];
}
