using System.Net;
using System.Text.Json.Nodes;
using RaftLog.ClusterSimulator.Claims;

namespace RaftLog.ClusterSimulator.Clients;

/// <summary>Registers a new schema every few seconds. Each has one field, whose name identifies it.</summary>
internal sealed class SchemaClient(KafkaClient client, SchemaLedger ledger)
{
    /// <summary>This subject is deleted now and then, so that its version numbers are used again.</summary>
    private const string ScratchSubject = "scratch";

    internal async Task RunAsync(Func<bool> mayWrite)
    {
        while (mayWrite())
        {
            // The registry skips one lost id for each second that has passed.
            await client.Time.DelayAsync(client.World.RandomTime(2000, 4000));
            await TryRegisterAsync(client.World.Pick(["orders", "payments", ScratchSubject]));
            if (
                client.World.Random.Chance(0.2)
                && await SendAsync(new("DELETE", $"/subjects/{ScratchSubject}")) is not null
            )
                await SendAsync(new("DELETE", $"/subjects/{ScratchSubject}?permanent=true"));
        }
    }

    internal async Task<bool> TryRegisterAsync(string subject)
    {
        var (field, sentAt) = ($"f{client.World.Random.NextUInt64():x16}", client.World.Now);
        var schema = $$"""{"type":"record","name":"R","fields":[{"name":"{{field}}","type":"int","default":0}]}""";
        var body = new JsonObject { ["schema"] = schema }.ToJsonString();
        if ((await SendAsync(new("POST", $"/subjects/{subject}/versions", body)))?["id"] is not { } id)
            return false;
        ledger.Registered((int)id, field, sentAt, mayBeDeleted: subject == ScratchSubject);
        return true;
    }

    internal async Task<bool> HasAsync(int id, string field) =>
        $"{await SendAsync(new("GET", $"/schemas/ids/{id}"))}".Contains(field, StringComparison.Ordinal);

    private async Task<JsonNode?> SendAsync(HttpCall call)
    {
        var response = await call.SendAsync(client.Cluster, client.Time);
        client.World.Note($"{client.Name}: {call.Method} {call.Target} got {response}");
        return response is (HttpStatusCode.OK, var body) ? JsonNode.Parse(body) : null;
    }
}
