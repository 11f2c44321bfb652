using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RaftLog.TestKit.Processes;

namespace RaftLog.Snippets;

/// <summary>Runs one compiled snippet at a time, in a new folder and with a new broker on the default ports.</summary>
internal static class SnippetRunner
{
    /// <summary>A snippet that takes longer than this hangs.</summary>
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    /// <summary>Runs a program as a process without arguments, and checks the output that its page shows.</summary>
    internal static Task RunProgramAsync(Snippet program, byte[] image) =>
        RunAsync(Pages.ContextOf(program), program.Settings, async context =>
        {
            using var process = new ProcessCommand("dotnet", Install(image)).Start();
            process.Input.Close();
            await AwaitOutputAsync(process, context).WaitAsync(Deadline);
        });

    internal static Task RunFragmentAsync(Snippet fragment, Assembly fragments)
    {
        // The compiler has made the class a subclass of Context.
        var context = (Context)fragments.CreateInstance(SnippetCompiler.ClassOf(fragment))!;
        context.Snippet = fragment;
        return RunAsync(context, fragment.Settings ?? context.Settings, static each =>
            each.RunAsync().WaitAsync(Deadline)
        );
    }

    private static async Task RunAsync(Context context, string? settings, Func<Context, Task> run)
    {
        var folder = Directory.CreateTempSubdirectory("raftlog-snippet-");
        Environment.CurrentDirectory = folder.FullName;
        if (settings is not null)
            await File.WriteAllTextAsync("appsettings.json", settings);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        if (context.NeedsBroker)
            builder.Services.AddRaftLogBroker(static options =>
                (options.Node.DataDir, options.SchemaRegistry.Port) = (":memory:", 8081)
            );
        using var broker = builder.Build();
        await broker.StartAsync();
        try
        {
            await using (context)
            {
                await context.ArrangeAsync();
                await run(context);
            }
        }
        finally
        {
            await broker.StopAsync();
            Environment.CurrentDirectory = AppContext.BaseDirectory;
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Puts the program into the current folder, with links to this program's dependencies.</summary>
    private static string Install(byte[] image)
    {
        var bin = Directory.CreateDirectory("bin").FullName;
        foreach (var entry in new DirectoryInfo(AppContext.BaseDirectory).EnumerateFileSystemInfos())
        {
            var name =
                entry.Extension == ".json"
                    ? entry.Name.Replace("RaftLog.Snippets", "Program", StringComparison.Ordinal)
                    : entry.Name;
            File.CreateSymbolicLink(Path.Combine(bin, name), entry.FullName);
        }

        var program = Path.Combine(bin, "Program.dll");
        File.WriteAllBytes(program, image);
        return program;
    }

    private static async Task AwaitOutputAsync(ChildProcess process, Context context)
    {
        var expected = new Queue<string>(context.Output);
        while (await process.Output.ReadLineAsync() is { } line)
        {
            Console.WriteLine(line);
            if (!expected.TryPeek(out var next) || line != next)
                continue;
            expected.Dequeue();
            if (expected.Count == 0 && context.IsEndless)
                return;
        }

        await process.WaitForExitAsync();
        var errors = string.Join('\n', await process.Errors.ReadToEndAsync());
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"The program exited with code {process.ExitCode}: {errors}");
        if (expected.TryPeek(out var missing))
            throw new InvalidOperationException($"The program did not print '{missing}'.");
    }
}
