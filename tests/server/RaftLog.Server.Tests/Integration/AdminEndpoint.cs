using System.Net;

namespace RaftLog.Server.Tests.Integration;

internal static class AdminEndpoint
{
    internal static async Task<(HttpStatusCode Status, string Text)> GetAsync(BrokerServer broker, string path)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://{broker.AdminEndpoint}") };
        using var response = await http.GetAsync(path, TestContext.Current.CancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken));
    }
}
