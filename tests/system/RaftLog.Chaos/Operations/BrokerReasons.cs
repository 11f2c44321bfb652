using System.Globalization;
using System.Text;

namespace RaftLog.Chaos.Operations;

/// <summary>Collects broker status for diagnosis when a command times out.</summary>
internal static class BrokerReasons
{
    private static readonly string[] Questions = ["restartz", "readyz?verbose"];
    private static readonly TimeSpan AnswerMax = TimeSpan.FromSeconds(5);

    /// <summary>Returns the responses of each broker's admin endpoint, or the request error.</summary>
    /// <param name="brokers">The brokers' numbers.</param>
    /// <param name="ports">The admin ports without their last digit, which is the broker's number.</param>
    internal static async Task<string> AskAsync(IEnumerable<int> brokers, string ports)
    {
        using var http = new HttpClient { Timeout = AnswerMax };
        var said = new StringBuilder();
        foreach (var id in brokers)
        {
            foreach (var question in Questions)
            {
                var response = await AnswerAsync(
                    http,
                    new Uri(string.Create(CultureInfo.InvariantCulture, $"http://localhost:{ports}{id}/{question}"))
                );
                said.Append(
                    CultureInfo.InvariantCulture,
                    $"\nbroker {id}, /{question}: {response.TrimEnd().ReplaceLineEndings("; ")}"
                );
            }
        }

        return said.ToString();
    }

    private static async Task<string> AnswerAsync(HttpClient http, Uri address)
    {
        try
        {
            using var response = await http.GetAsync(address);
            return await response.Content.ReadAsStringAsync();
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return e.Message;
        }
    }
}
