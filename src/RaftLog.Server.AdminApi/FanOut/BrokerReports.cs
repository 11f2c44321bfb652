using System.Text.Json;
using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.Security;

namespace RaftLog.Server.AdminApi.FanOut;

/// <summary>
/// Queries all brokers in parallel for data that the Kafka protocol does not expose. Brokers that time out are reported
/// as missing.
/// </summary>
internal sealed class BrokerReports
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A restart check queries other brokers, and so can wait for them in turn.</summary>
    private static readonly TimeSpan RestartCheckTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeId _selfId;
    private readonly LocalReporter _reporter;
    private readonly AdminPeerCall _peerCall;

    internal BrokerReports(
        NodeId selfId,
        LocalReporter reporter,
        IPeerCalls peers,
        PeerCallDispatcher calls,
        TimeProvider time
    )
    {
        (_selfId, _reporter) = (selfId, reporter);
        _peerCall = new AdminPeerCall(PeerCallKind.Report, HandleAsync, selfId, peers, time);
        _peerCall.Register(calls);
    }

    /// <summary>Queries the given brokers on behalf of <paramref name="client"/>.</summary>
    /// <returns>The reports in broker id order, and the brokers that returned none.</returns>
    internal async Task<(List<BrokerReport> Reports, List<Gap> Missing)> GatherAsync(
        ClientIdentity client,
        IEnumerable<BrokerImage> brokers,
        BrokerReportRequest query,
        CancellationToken cancellationToken
    )
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(
            query with
            {
                Principal = client.Principal,
                PrincipalGroups = client.Groups,
                Address = client.Address.Address.ToString(),
            },
            PeerJson.Default.BrokerReportRequest
        );
        var responses = await Task.WhenAll(
            brokers.Select(broker => RequestReportAsync(broker, query, bytes, cancellationToken))
        );
        return ([.. responses.OfType<BrokerReport>()], [.. responses.OfType<Gap>()]);
    }

    /// <returns>A <c>BrokerReport</c>, or a <c>Gap</c> on failure.</returns>
    private async Task<object> RequestReportAsync(
        BrokerImage broker,
        BrokerReportRequest query,
        byte[] bytes,
        CancellationToken cancellationToken
    )
    {
        // Skip fenced brokers, because a hung broker would delay every request by the full timeout. Diagnostic (watch)
        // requests accept that delay.
        if (query.Watch is null && broker.IsFenced && broker.Id != _selfId)
            return new Gap(broker.Id.Value, $"Broker {broker.Id} is down.");
        try
        {
            var response = await _peerCall.SendAsync(
                broker.Id,
                bytes,
                query.RestartCheck ? RestartCheckTimeout : ReportTimeout + (query.Watch?.Duration ?? TimeSpan.Zero),
                cancellationToken
            );
            return JsonSerializer.Deserialize(response.Span, PeerJson.Default.BrokerReport)
                ?? throw new JsonException();
        }
        catch (ApiException e)
        {
            return new Gap(broker.Id.Value, e.Message);
        }
        catch (JsonException)
        {
            return new Gap(
                broker.Id.Value,
                $"Broker {broker.Id} sent a response that this release cannot parse. Query that broker's admin API directly."
            );
        }
    }

    private async Task<ReadOnlyMemory<byte>> HandleAsync(ReadOnlyMemory<byte> call)
    {
        var query = JsonSerializer.Deserialize(call.Span, PeerJson.Default.BrokerReportRequest)
            ?? throw new InvalidDataException("The request is null.");
        return JsonSerializer.SerializeToUtf8Bytes(await _reporter.ReportAsync(query), PeerJson.Default.BrokerReport);
    }
}
