namespace RaftLog.Protocol;

/// <summary>The supported versions of each API, and the header version for each API version.</summary>
public static class Apis
{
    /// <summary>The supported versions without the legacy versions, which Kafka 4 has removed (KIP-896).</summary>
    public static VersionRange CurrentVersions(ApiKey api)
    {
        var versions = MessageTable.Get(api).Versions;
        return api switch
        {
            ApiKey.Fetch => versions with { Lowest = 4 },
            ApiKey.Produce => versions with { Lowest = 3 },
            ApiKey.OffsetCommit or ApiKey.CreateTopics or ApiKey.OffsetForLeaderEpoch => versions with { Lowest = 2 },
            ApiKey.ListOffsets
            or ApiKey.OffsetFetch
            or ApiKey.DeleteTopics
            or ApiKey.WriteTxnMarkers
            or ApiKey.DescribeAcls
            or ApiKey.CreateAcls
            or ApiKey.DeleteAcls
            or ApiKey.DescribeConfigs
            or ApiKey.AlterReplicaLogDirs
            or ApiKey.DescribeLogDirs => versions with
            {
                Lowest = 1,
            },
            _ => versions,
        };
    }

    /// <summary>Whether messages of this API can be read and written in <paramref name="version"/>.</summary>
    public static bool IsSupported(ApiKey api, short version) =>
        MessageTable.TryGet(api, out var codec) && codec.Versions.Contains(version);

    /// <summary>Whether <paramref name="version"/> of the API has the compact encoding with tagged fields.</summary>
    public static bool IsFlexible(ApiKey api, short version) =>
        MessageTable.TryGet(api, out var codec) && version >= codec.FirstFlexibleVersion;

    /// <summary>The version of the request header that precedes <paramref name="version"/> of the API.</summary>
    public static short RequestHeaderVersion(ApiKey api, short version) =>
        IsFlexible(api, version) ? (short)2 : (short)1;

    /// <summary>
    /// The response header version for <paramref name="version"/> of the API. ApiVersions always uses header v0, so
    /// that a client that sent an unsupported version can still parse the response (KIP-511).
    /// </summary>
    public static short ResponseHeaderVersion(ApiKey api, short version) =>
        api != ApiKey.ApiVersions && IsFlexible(api, version) ? (short)1 : (short)0;
}
