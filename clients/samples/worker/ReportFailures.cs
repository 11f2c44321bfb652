using System.Text;
using RaftLog.Client;
using RaftLog.Client.Hosting;

namespace Worker;

/// <summary>
/// Reports orders that could not be billed. A dead letter is the original record, with headers that describe the
/// failure.
/// </summary>
internal sealed class ReportFailures : IRecordHandler<string, string>
{
    public ValueTask HandleAsync(ConsumedRecord<string, string> record, CancellationToken ct)
    {
        var attempts = Header(record, DeadLetterHeaders.Attempts);
        Console.WriteLine(
            $"not billed after {attempts} attempts: {record.Value}. {Header(record, DeadLetterHeaders.Message)}"
        );
        return ValueTask.CompletedTask;
    }

    private static string Header(ConsumedRecord<string, string> record, string name) =>
        Encoding.UTF8.GetString(record.Headers.Last(h => h.Key == name).Value ?? []);
}
