namespace RaftLog.Client.Connections;

/// <summary>Selects the highest version of each API that both the client and one broker support.</summary>
internal sealed class BrokerApiVersions
{
    private readonly Dictionary<ApiKey, VersionRange> _offered = [];
    private readonly Dictionary<string, short> _features = [];

    internal BrokerApiVersions(ApiVersionsResponse response)
    {
        // Tolerate duplicate entries.
        foreach (var api in response.ApiKeys)
            _offered[(ApiKey)api.ApiKey] = new VersionRange(api.MinVersion, api.MaxVersion);
        foreach (var feature in response.FinalizedFeatures)
            _features[feature.Name] = feature.MaxVersionLevel;
    }

    /// <summary>Creates the request for a broker's API versions and features.</summary>
    internal static ApiVersionsRequest NewRequest() =>
        new()
        {
            ClientSoftwareName = ApiVersionsRequest.RaftLogClientName,
            ClientSoftwareVersion = ConnectionServices.Version,
        };

    /// <summary>Returns true if a feature is finalized at the given level or higher (KIP-584).</summary>
    internal bool HasFeature(string name, short level = 1) => _features.GetValueOrDefault(name) >= level;

    /// <summary>Selects an API version. Returns false and an error message if there is no common version.</summary>
    internal bool TryChoose(ApiKey api, out short version, out string? problem, short versionMax = short.MaxValue)
    {
        var known = ClientVersions(api);
        problem = null;
        version = -1;
        if (!_offered.TryGetValue(api, out var offered))
        {
            problem = $"The broker does not support {api}.";
            return false;
        }

        version = Math.Min(Math.Min(known.Highest, versionMax), offered.Highest);
        if (known.Contains(version) && offered.Contains(version))
            return true;
        problem = $"The broker supports {api} {offered}, but this client supports {known}.";
        return false;
    }

    /// <summary>
    /// Returns the highest version that a request can use. The version is capped if the request lacks topic ids, as it
    /// does when the brokers do not support them, or has a field that later versions lack.
    /// </summary>
    internal static short VersionMaxOf(IWireMessage request) =>
        request switch
        {
            OffsetCommitRequest commit when commit.Topics.Exists(static t => t.TopicId == Guid.Empty) => 9,
            ProduceRequest produce when produce.TopicData.Exists(static t => t.TopicId == Guid.Empty) => 12,
            MetadataRequest { IncludeClusterAuthorizedOperations: true } => 10,
            _ => short.MaxValue,
        };

    /// <summary>
    /// Returns the versions that this client uses. Some APIs are capped because later versions identify topics by id
    /// instead of name.
    /// </summary>
    private static VersionRange ClientVersions(ApiKey api)
    {
        var versions = Apis.CurrentVersions(api);
        return api switch
        {
            ApiKey.Produce => versions with { Highest = 13 },
            ApiKey.Fetch => versions with { Highest = 13 },
            ApiKey.DeleteTopics => versions with { Highest = 5 },

            // Later versions batch several groups and use different fields.
            ApiKey.OffsetFetch => versions with { Highest = 7 },
            ApiKey.FindCoordinator => versions with { Highest = 3 },

            // Later versions are for inter-broker use.
            ApiKey.AddPartitionsToTxn => versions with { Highest = 3 },
            _ => versions,
        };
    }
}
