using RaftLog.Protocol;

namespace RaftLog.Testing;

/// <summary>The clients that are cut off from one broker, by client id. Thread-safe.</summary>
internal sealed class ClientCutOffs
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Client> _clients = new(StringComparer.Ordinal);

    /// <summary>Cuts a client off from the given APIs, replacing any earlier cut-off for those APIs.</summary>
    internal void Add(string clientId, IEnumerable<ApiKey> apis, bool isSilent)
    {
        lock (_gate)
        {
            if (!_clients.TryGetValue(clientId, out var client))
                _clients.Add(clientId, client = new Client());
            foreach (var api in apis)
                client.Resets[api] = isSilent ? client.Healed.Task : Task.CompletedTask;
        }
    }

    /// <summary>
    /// Returns a task that completes when the broker should reset the connection of the client's request. Returns null
    /// if the client is not cut off from the API.
    /// </summary>
    internal Task? Find(ApiKey api, string clientId)
    {
        lock (_gate)
            return _clients.TryGetValue(clientId, out var client) ? client.Resets.GetValueOrDefault(api) : null;
    }

    internal void Heal(string clientId)
    {
        lock (_gate)
        {
            if (_clients.Remove(clientId, out var client))
                client.Healed.SetResult();
        }
    }

    internal void HealAll()
    {
        lock (_gate)
        {
            foreach (var client in _clients.Values)
                client.Healed.SetResult();
            _clients.Clear();
        }
    }

    private sealed class Client
    {
        internal Dictionary<ApiKey, Task> Resets { get; } = [];

        internal TaskCompletionSource Healed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
