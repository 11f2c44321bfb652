using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Observability;

namespace RaftLog.Server.Hosting;

/// <summary>Records connection and handler events as broker metrics.</summary>
internal sealed class RequestMetricsAdapter(BrokerMetrics metrics) : IRequestMetrics
{
    public void ConnectionOpened(string listener) => metrics.Connections.Opened(listener);

    public void ConnectionRejected(string listener, string limit) => metrics.Connections.Refused(listener, limit);

    public void ConnectionClosed(string listener, ConnectionCloseReason end)
    {
        metrics.Connections.Closed(listener);
        if (end is ConnectionCloseReason.ByClient or ConnectionCloseReason.Drained)
            return;
        metrics.Connections.Aborted(
            listener,
            end switch
            {
                ConnectionCloseReason.Protocol => "protocol",
                ConnectionCloseReason.Idle => "idle",
                ConnectionCloseReason.RequestFailed => "request_failed",
                ConnectionCloseReason.LoginFailed => "login",
                ConnectionCloseReason.StaleMetadata => "stale_metadata",
                ConnectionCloseReason.StalledReader => "stalled_reader",
                _ => "internal",
            }
        );
    }

    public void SoftwareConnected(string name, string version) => metrics.Connections.SoftwareSeen(name, version);

    public void SoftwareDisconnected(string name, string version) => metrics.Connections.SoftwareGone(name, version);

    public void LegacyRequestReceived(ClientName client) => metrics.LegacyClients.Count(client.Id, client.Host);

    public void RequestCompleted(ApiKey api, ErrorCode error, in RequestTimes times)
    {
        metrics.Requests.Completed((short)api, (short)error, times.Total.TotalSeconds);
        metrics.Requests.InPhase((short)api, RequestPhase.Local, times.Local.TotalSeconds);
        metrics.Requests.InPhase((short)api, RequestPhase.Wait, times.Waiting.TotalSeconds);
        metrics.Requests.InPhase((short)api, RequestPhase.Send, times.Sending.TotalSeconds);
    }

    public void Throttled(string quota, TimeSpan pause) => metrics.Requests.Throttled(quota, pause.TotalSeconds);

    public void Received(string topic, long bytes, int records) => metrics.Topics.Of(topic).Received(bytes, records);

    public void Sent(string topic, long bytes) => metrics.Topics.Of(topic).Sent(bytes);
}
