using System.Globalization;
using System.Text.RegularExpressions;
using Confluent.Kafka;
using RaftLog.Storage.Log.Wal;

namespace RaftLog.Chaos;

/// <summary>
/// Traces the broker with strace while records are produced one at a time, and asserts that each record is written to
/// its segment or the WAL, and fsynced there, before its response is sent.
/// </summary>
internal sealed partial class FsyncOrderSuite(string broker, Verdict verdict)
{
    private const string Topic = "audited";
    private const int Records = 1000;

    internal async Task RunAsync()
    {
        if (Programs.Find("strace") is not { } strace)
        {
            verdict.MissingTool("fsync precedes each acknowledgement", "strace is not installed");
            return;
        }

        await TraceAsync(strace, usesWal: false);
        await TraceAsync(strace, usesWal: true);
    }

    private async Task TraceAsync(string strace, bool usesWal)
    {
        var work = Directory.CreateTempSubdirectory("raftlog-fsync-").FullName;
        try
        {
            var trace = Path.Combine(work, "trace");
            string[] command =
            [
                // -D makes the broker, not strace, our child process. --seccomp-bpf stops only at the traced syscalls.
                strace,
                "-D",
                "-f",
                "--seccomp-bpf",
                "-yy",
                "-qq",
                "-s",
                "16384",
                "-o",
                trace,
                "-e",
                "trace=pwrite64,pwritev,pwritev2,fdatasync,fsync,sendmsg,sendto,write,writev",
                broker,
            ];
            using (
                var process = await BrokerProcess.StartAsync(
                    command,
                    Path.Combine(work, "data"),
                    0,
                    "logging.level=warn",
                    $"storage.walSize={(usesWal ? "1MiB" : "0")}"
                )
            )
            {
                SpinWait.SpinUntil(
                    () => !usesWal || File.Exists(Path.Combine(work, "data", WriteAheadLog.Path)),
                    TimeSpan.FromSeconds(30)
                );
                await ProduceAsync(process.Bootstrap);
                process.Kill();
                await process.WaitForExitAsync(TimeSpan.FromSeconds(30));
            }

            // strace finishes writing the trace shortly after the broker exits.
            SpinWait.SpinUntil(
                () => File.ReadLines(trace).LastOrDefault()?.Contains("+++", StringComparison.Ordinal) == true,
                TimeSpan.FromSeconds(30)
            );
            Judge(File.ReadLines(trace), usesWal);
        }
        finally
        {
            Directory.Delete(work, recursive: true);
        }
    }

    private static async Task ProduceAsync(string bootstrap)
    {
        using var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig
            {
                BootstrapServers = bootstrap,
                Acks = Acks.All,
                LingerMs = 0,
                MaxInFlight = 1,
                BatchNumMessages = 1,
                MessageTimeoutMs = 120_000,
            }
        ).SetLogHandler((_, _) => { }).Build();
        for (var i = 0; i < Records; i++)
        {
            await producer.ProduceAsync(new TopicPartition(Topic, 0), new Message<Null, string> { Value = ValueOf(i) });
        }
    }

    private void Judge(IEnumerable<string> trace, bool usesWal)
    {
        // The files that hold the next record to become durable. Earlier records may be written again at any time.
        var unsynced = new HashSet<string>();
        var pendingSyncs = new Dictionary<string, string>();
        var (syncs, walSyncs, responses, earlyResponses) = (0, 0, 0, 0);
        foreach (var line in trace)
        {
            var call = Call().Match(line);
            var (thread, name, target) = (
                call.Groups["thread"].Value,
                call.Groups["name"].Value,
                call.Groups["target"].Value
            );
            if (IsSync(name))
            {
                if (unsynced.Contains(target))
                    pendingSyncs[thread] = target;
                if (!IsDone(line) || !pendingSyncs.Remove(thread, out var synced))
                    continue;
                unsynced.Clear();
                syncs++;
                walSyncs += IsWal(synced) ? 1 : 0;
            }
            else if (name.StartsWith("pwrite", StringComparison.Ordinal))
            {
                if ((IsLog(target) || IsWal(target)) && line.Contains(ValueOf(syncs), StringComparison.Ordinal))
                    unsynced.Add(target);
            }
            else if (
                target.StartsWith("TCP", StringComparison.Ordinal)
                && syncs + unsynced.Count > 0
                && !IsMetadata(line)
            )
            {
                earlyResponses += ++responses > syncs ? 1 : 0;
            }
        }

        verdict.Check(
            $"fsync precedes each acknowledgement, {(usesWal ? "with" : "without")} the WAL",
            earlyResponses == 0 && responses == Records && syncs == Records && usesWal == walSyncs > 0,
            $"{responses} responses, {syncs} fsyncs ({walSyncs} of the WAL), {earlyResponses} responses before the fsync"
        );
    }

    private static string ValueOf(int record) => string.Create(CultureInfo.InvariantCulture, $"record {record};");

    /// <summary>Of the responses after the first produce, only Metadata contains the broker's address.</summary>
    private static bool IsMetadata(string send) =>
        send.Split('"', 2) is [_, var bytes] && bytes.Contains("127.0.0.1", StringComparison.Ordinal);

    private static bool IsWal(string target) => target.EndsWith(WriteAheadLog.Path, StringComparison.Ordinal);

    private static bool IsSync(string name) => name is "fdatasync" or "fsync";

    private static bool IsDone(string line) => line.EndsWith("= 0", StringComparison.Ordinal);

    private static bool IsLog(string target) =>
        target.Contains($"/{Topic}-0", StringComparison.Ordinal) && target.EndsWith(".log", StringComparison.Ordinal);

    [GeneratedRegex(@"^(?<thread>\d+)\s+(?:<\.\.\. (?<name>\w+) resumed>|(?<name>\w+)\(\d+<(?<target>[^>]*)>)")]
    private static partial Regex Call();
}
