using System.Globalization;
using System.Text;

namespace RaftLog.Chaos.Operations;

/// <summary>A bash session that keeps its state between commands and exits at the first failing command.</summary>
internal sealed class Shell : IDisposable
{
    private readonly ChildProcess _bash;
    private int _entries;

    /// <param name="environment">The initial environment variables.</param>
    internal Shell(IReadOnlyDictionary<string, string> environment)
    {
        var variables = environment.ToDictionary(static each => each.Key, static string? (each) => each.Value);
        _bash = new ProcessCommand("bash") { Environment = variables }.Start();
        _bash.Input.WriteLine("exec 2>&1; set -eo pipefail");
    }

    /// <summary>Runs commands to completion.</summary>
    /// <returns>Whether all of them succeeded in time, and what they printed.</returns>
    internal async Task<(bool Succeeded, string Output)> RunAsync(string commands, TimeSpan atMost)
    {
        var end = string.Create(CultureInfo.InvariantCulture, $"-- entry {++_entries} is over --");
        var output = new StringBuilder();
        using var limit = new CancellationTokenSource(atMost);
        try
        {
            // Redirect stdin, because bash reads the following commands from the same pipe.
            await _bash.Input.WriteAsync($"{{\n{commands}\n}} </dev/null\necho '{end}'\n".AsMemory(), limit.Token);
            await _bash.Input.FlushAsync(limit.Token);
            while (await _bash.Output.ReadLineAsync(limit.Token) is { } line)
            {
                if (line == end)
                    return (true, output.ToString());
                output.Append(line).Append('\n');
            }

            return (false, output.Append("a command failed").ToString());
        }
        catch (OperationCanceledException)
        {
            return (
                false,
                output.Append(CultureInfo.InvariantCulture, $"not over after {atMost.TotalSeconds:F0} s").ToString()
            );
        }
        catch (IOException)
        {
            return (false, output.Append("the shell has ended").ToString());
        }
    }

    public void Dispose() => _bash.Dispose();
}
