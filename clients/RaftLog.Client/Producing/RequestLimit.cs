using System.Globalization;
using RaftLog.Client.Connections;

namespace RaftLog.Client.Producing;

/// <summary>
/// Looks up the largest request that a broker accepts, once for each connection, because a broker restart may change
/// the limit. Not thread-safe.
/// </summary>
internal sealed class RequestLimit(BrokerAddress broker)
{
    internal const string ConfigName = "socket.request.max.bytes";

    private const sbyte BrokerResource = 4;

    private BrokerConnection? _connection;
    private Task<int>? _lookup;

    /// <summary>
    /// The limit; null while the lookup runs, and <see cref="int.MaxValue"/> if the broker does not return it.
    /// </summary>
    internal int? Find(ClientCore client, BrokerConnection? connection)
    {
        if (_lookup is null || _connection != connection)
            (_connection, _lookup) = (connection, LookUpAsync(client));
        if (!_lookup.IsCompleted)
            return null;
        return _lookup.IsCompletedSuccessfully ? _lookup.Result : int.MaxValue;
    }

    private async Task<int> LookUpAsync(ClientCore client)
    {
        var id = client
            .Metadata.View.Brokers.FirstOrDefault(b => b.Value == broker)
            .Key.ToString(CultureInfo.InvariantCulture);
        var request = new DescribeConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = BrokerResource,
                    ResourceName = id,
                    ConfigurationKeys = [ConfigName],
                },
            ],
        };
        try
        {
            using var response = await client
                .Calls.RequestAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
                    broker,
                    request,
                    client.Calls.ProbeTimeout,
                    CancellationToken.None
                )
                .ConfigureAwait(false);
            var value = response
                .Body.Results.SelectMany(static r => r.Configs)
                .FirstOrDefault(static c => c.Name == ConfigName)
                ?.Value;
            return int.TryParse(value, CultureInfo.InvariantCulture, out var limit) ? limit : int.MaxValue;
        }
        catch (CallFailedException)
        {
            return int.MaxValue;
        }
    }
}
