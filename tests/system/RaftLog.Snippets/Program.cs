using System.Reflection;
using RaftLog.Snippets;

// Compiles, and optionally runs, the C# blocks of the manual and the READMEs (docs/internals/testing/snippets.md).
var runs = args is ["run", ..];
if (
    args is not (["compile"] or ["run"] or ["run", _])
    || (runs && Environment.GetEnvironmentVariable("RAFTLOG_ISOLATED") is null)
)
{
    Console.Error.WriteLine(
        "usage: RaftLog.Snippets compile\n       tests/system/programs/isolated RaftLog.Snippets run [PAGE[:LINE]]"
    );
    return 2;
}

var (report, passed, failed) = (Console.Out, 0, 0);
var snippets = Snippet.FindAll().FindAll(static each => !Pages.HasOwnSuite(each));
foreach (var program in snippets.Where(static each => each.IsProgram).Where(IsSelected))
{
    var compiled = SnippetCompiler.CompileProgram(program);
    if (Report($"{program} compiles", compiled.Errors) && runs)
        await ReportRunAsync(program, () => SnippetRunner.RunProgramAsync(program, compiled.Image));
}

var fragments = snippets.FindAll(static each => !each.IsProgram);
var library = SnippetCompiler.CompileFragments(fragments);
if (Report($"{fragments.Count} fragments compile", library.Errors) && runs)
{
    var assembly = Assembly.Load(library.Image);
    foreach (
        var fragment in fragments.Where(each =>
            IsSelected(each) && assembly.GetType(SnippetCompiler.ClassOf(each)) is not null
        )
    )
        await ReportRunAsync(fragment, () => SnippetRunner.RunFragmentAsync(fragment, assembly));
}

report.WriteLine($"{passed} passed, {failed} failed, 0 skipped");
return failed == 0 ? 0 : 1;

bool IsSelected(Snippet snippet) =>
    args is not [_, var wanted] || snippet.ToString().Contains(wanted, StringComparison.Ordinal);

bool Report(string check, string errors)
{
    _ = errors.Length == 0 ? passed++ : failed++;
    report.WriteLine(errors.Length == 0 ? $"ok   {check}" : $"FAIL {check}\n{errors}");
    return errors.Length == 0;
}

async Task ReportRunAsync(Snippet snippet, Func<Task> run)
{
    using var output = new StringWriter();
    Console.SetOut(output);
    try
    {
        await run();
        Report($"{snippet} runs", "");
    }
    catch (Exception e)
    {
        Report($"{snippet} runs", $"{e}\n{output}");
    }
    finally
    {
        Console.SetOut(report);
    }
}
