using System.Collections.Concurrent;
using RaftLog.Protocol;
using RaftLog.Server.KafkaApi.Requests;

namespace RaftLog.Server.Tests;

/// <summary>Records the reported metrics.</summary>
internal sealed class TestMetrics : IRequestMetrics
{
    private readonly Lock _lock = new();
    private readonly List<(Func<TestMetrics, bool> Condition, TaskCompletionSource Completion)> _waits = [];

    internal ConcurrentQueue<(ApiKey Api, ErrorCode Error)> Answered { get; } = new();

    internal ConcurrentQueue<ConnectionCloseReason> Ends { get; } = new();

    internal ConcurrentQueue<string> Refusals { get; } = new();

    internal ConcurrentQueue<(string Name, string Version)> Software { get; } = new();

    internal ConcurrentQueue<(string Quota, TimeSpan Pause)> Pauses { get; } = new();

    internal ConcurrentQueue<ClientName> LegacyClients { get; } = new();

    internal int Opened { get; private set; }

    internal int SoftwareLeft { get; private set; }

    internal long ReceivedBytes { get; private set; }

    internal long SentBytes { get; private set; }

    /// <summary>Completes when the recorded metrics satisfy the condition.</summary>
    internal Task WaitForAsync(Func<TestMetrics, bool> condition)
    {
        lock (_lock)
        {
            if (condition(this))
                return Task.CompletedTask;
            var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waits.Add((condition, completion));
            return completion.Task.WaitAsync(TimeSpan.FromSeconds(20), TestContext.Current.CancellationToken);
        }
    }

    public void ConnectionOpened(string listener) => Note(() => Opened++);

    public void ConnectionRejected(string listener, string limit) => Note(() => Refusals.Enqueue(limit));

    public void ConnectionClosed(string listener, ConnectionCloseReason end) => Note(() => Ends.Enqueue(end));

    public void SoftwareConnected(string name, string version) => Note(() => Software.Enqueue((name, version)));

    public void SoftwareDisconnected(string name, string version) => Note(() => SoftwareLeft++);

    public void LegacyRequestReceived(ClientName client) => Note(() => LegacyClients.Enqueue(client));

    public void RequestCompleted(ApiKey api, ErrorCode error, in RequestTimes times) =>
        Note(() => Answered.Enqueue((api, error)));

    public void Throttled(string quota, TimeSpan pause) => Note(() => Pauses.Enqueue((quota, pause)));

    public void Received(string topic, long bytes, int records) => Note(() => ReceivedBytes += bytes);

    public void Sent(string topic, long bytes) => Note(() => SentBytes += bytes);

    private void Note(Action change)
    {
        lock (_lock)
        {
            change();
            foreach (var wait in _waits.Where(wait => wait.Condition(this)).ToList())
            {
                wait.Completion.TrySetResult();
                _waits.Remove(wait);
            }
        }
    }
}
