using System.Net;
using System.Text.Json;
using RaftLog.Admin;
using RaftLog.Admin.Models;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>Calls the admin API of any broker, once. Every method returns null if the call fails.</summary>
internal sealed class AdminApiClient(KafkaClient client)
{
    internal string LastError { get; private set; } = "no error";

    internal Task<T?> GetAsync<T>(string route)
        where T : class => SendAsync<T>(new("GET", AdminContract.ApiPrefix + route));

    internal Task<T?> PostAsync<T>(string route, object body)
        where T : class =>
        SendAsync<T>(
            new(
                "POST",
                AdminContract.ApiPrefix + route,
                JsonSerializer.Serialize(body, body.GetType(), ApiJson.Default)
            )
        );

    /// <summary><c>raftlog cluster backup</c>, without waiting for the partitions that are still running.</summary>
    internal Task<BackupReceipt?> BackUpAsync() =>
        PostAsync<BackupReceipt>("backups", new BackupRequest(VerifyChecksums: true));

    internal Task<RestoreReceipt?> RestoreAsync(string backup, RestoreRequest request) =>
        PostAsync<RestoreReceipt>($"backups/{backup}/restore", request);

    internal Task<RestoreReceipt?> RestoreAsync(string backup, TopicRestoreRequest request) =>
        PostAsync<RestoreReceipt>($"backups/{backup}/restore-topic", request);

    private async Task<T?> SendAsync<T>(HttpCall call)
        where T : class
    {
        var response = await call.SendAsync(client.Cluster, client.Time);
        if (response is not (HttpStatusCode.OK, var body))
        {
            client.World.Note(LastError = $"{call.Method} {call.Target} got {response?.Body ?? "no response"}");
            return null;
        }

        if (call.Json.Length > 0)
            client.World.Note($"{call.Method} {call.Target} {call.Json} got {body}");
        return (T?)JsonSerializer.Deserialize(body, typeof(T), ApiJson.Default);
    }
}
