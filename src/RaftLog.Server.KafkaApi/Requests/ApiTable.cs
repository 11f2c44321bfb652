using System.Diagnostics.CodeAnalysis;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.KafkaApi.Requests;

/// <summary>
/// The APIs that this broker serves. Dispatch, ApiVersions and the declared authorization checks all use this table, so
/// they cannot disagree. Only fully implemented APIs are listed. To add an API, see CONTRIBUTING.md.
/// </summary>
internal sealed class ApiTable
{
    private readonly ServedApi?[] _byKey;

    internal ApiTable(IEnumerable<ServedApi> rows)
    {
        All = [.. rows.OrderBy(static row => row.Key)];
        _byKey = new ServedApi?[(int)All[^1].Key + 1];
        foreach (var row in All)
        {
            Invariant.Check(_byKey[(int)row.Key] is null);
            _byKey[(int)row.Key] = row;
        }
    }

    /// <summary>Every API served, by ascending key.</summary>
    internal IReadOnlyList<ServedApi> All { get; }

    internal bool TryGet(ApiKey key, [NotNullWhen(true)] out ServedApi? api)
    {
        api = (uint)(int)key < (uint)_byKey.Length ? _byKey[(int)key] : null;
        return api is not null;
    }

    internal List<ApiVersionsResponse.ApiVersion> Advertised()
    {
        var rows = new List<ApiVersionsResponse.ApiVersion>(All.Count);
        foreach (var api in All)
            rows.Add(RowOf(api));
        return rows;
    }

    /// <summary>
    /// Builds the v0 response to an unsupported ApiVersions version. It lists only the supported ApiVersions range
    /// (KIP-511).
    /// </summary>
    internal ApiVersionsResponse UnsupportedApiVersions()
    {
        var known = TryGet(ApiKey.ApiVersions, out var api);
        Invariant.Check(known);
        // api is not null: TryGet returned true.
        return new ApiVersionsResponse { ErrorCode = ErrorCode.UnsupportedVersion, ApiKeys = [RowOf(api!)] };
    }

    private static ApiVersionsResponse.ApiVersion RowOf(ServedApi api) =>
        new()
        {
            ApiKey = (short)api.Key,
            MinVersion = api.Versions.Lowest,
            MaxVersion = api.Versions.Highest,
        };
}
