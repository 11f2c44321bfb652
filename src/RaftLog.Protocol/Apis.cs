namespace RaftLog.Protocol;

/// <summary>The supported versions of each API, and the header version for each API version.</summary>
public static class Apis
{
    /// <summary>
    /// The versions to advertise for a served API. These are the supported versions, except for Produce. librdkafka
    /// before 2.11.1 compresses only if Produce v0 is advertised (KAFKA-18659), so v0-2 are advertised but rejected
    /// when used.
    /// </summary>
    public static VersionRange AdvertisedVersions(ApiKey api)
    {
        var versions = MessageTable.Get(api).Versions;
        return api == ApiKey.Produce ? versions with { Lowest = 0 } : versions;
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
