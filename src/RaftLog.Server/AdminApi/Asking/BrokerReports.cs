using System.Text.Json;
using RaftLog.Coordination.Metadata;
using RaftLog.PeerProtocol;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Cluster;
using RaftLog.Server.Handlers;

namespace RaftLog.Server.AdminApi.Asking;

/// <summary>
/// Queries all brokers in parallel for data that the Kafka protocol does not expose. Brokers that time out are reported as missing.
/// </summary>
internal sealed class BrokerReports
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly HandlerServices _services;
    private readonly LocalReporter _reporter;
    private readonly AdminPeerCall _question;

    internal BrokerReports(HandlerServices services, LocalReporter reporter, IPeerCalls peers, PeerCallDispatcher calls)
    {
        (_services, _reporter) = (services, reporter);
        _question = new AdminPeerCall(PeerCallKind.Report, AnswerAsync, services.Cluster.SelfId, peers, services.Time);
        _question.Register(calls);
    }

    /// <returns>The reports in broker id order, and the brokers that returned none.</returns>
    internal async Task<(List<BrokerReport> Reports, List<Gap> Missing)> GatherAsync(ApiRequest request, BrokerReportRequest question)
    {
        var client = request.Caller.Client;
        var bytes = JsonSerializer.SerializeToUtf8Bytes(question with { Principal = client.Principal, Address = client.Address.Address.ToString() }, ApiJson.Default.BrokerReportRequest);
        var answers = await Task.WhenAll(request.Image.Brokers.Values.Select(broker => AskAsync(broker, bytes, question.Watch?.Duration, request.Aborted)));
        return ([.. answers.OfType<BrokerReport>()], [.. answers.OfType<Gap>()]);
    }

    /// <returns>A <c>BrokerReport</c>, or a <c>Gap</c> on failure.</returns>
    private async Task<object> AskAsync(BrokerImage broker, byte[] question, TimeSpan? watch, CancellationToken cancellationToken)
    {
        // Skip fenced brokers, because a hung broker would delay every request by the full timeout. Diagnostic (watch) requests accept that delay.
        if (watch is null && broker.IsFenced && broker.Id != _services.Cluster.SelfId) return new Gap(broker.Id.Value, $"Broker {broker.Id} is down.");
        try
        {
            var answer = await _question.AskAsync(broker.Id, question, Patience + watch.GetValueOrDefault(), cancellationToken);
            return JsonSerializer.Deserialize(answer.Span, ApiJson.Default.BrokerReport) ?? throw new JsonException();
        }
        catch (ApiException e)
        {
            return new Gap(broker.Id.Value, e.Message);
        }
        catch (JsonException)
        {
            return new Gap(broker.Id.Value, $"Broker {broker.Id} sent a response that this release cannot parse. Query that broker's admin API directly.");
        }
    }

    private async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call)
    {
        var question = JsonSerializer.Deserialize(call.Span, ApiJson.Default.BrokerReportRequest) ?? throw new InvalidDataException("The request is null.");
        return JsonSerializer.SerializeToUtf8Bytes(await _reporter.ReportAsync(question), ApiJson.Default.BrokerReport);
    }
}
