using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace RaftLog.Tidy.Tests;

/// <summary>
/// Checks for packaging mistakes that <c>dotnet pack</c> misses (docs/internals/adr/0018-packages.md).
/// </summary>
public partial class PackageTests
{
    private static readonly string[] Packages =
    [
        .. Repository
            .Files(".csproj")
            .Where(static p => Repository.Read(p).Contains("<IsPackable>true<", StringComparison.Ordinal)),
    ];

    [Fact]
    public void Packages_declare_the_dependencies_of_their_bundled_projects()
    {
        // A .NET tool package bundles all its dependencies.
        var libraries = Packages.Where(static package =>
            !Repository.Read(package).Contains("<PackAsTool>true<", StringComparison.Ordinal)
        );
        var missing = libraries.SelectMany(static package =>
            Needs(package).Except(Brings(package)).Select(need => $"{package} lacks {need}")
        );

        Assert.NotEmpty(Packages);
        Assert.Empty(missing);
    }

    [Fact]
    public void Package_readmes_have_no_relative_file_links()
    {
        var wrong = Packages
            .Select(static package => Path.Combine(Path.GetDirectoryName(package)!, "README.md"))
            .SelectMany(static readme =>
                NearLink().Matches(Repository.Read(readme)).Select(link => $"{readme}: {link.Value}")
            );

        Assert.Empty(wrong);
    }

    /// <summary>The packages and frameworks that a project needs, directly or through project references.</summary>
    private static IEnumerable<string> Needs(string project) =>
        Wants(project).Concat(References(project).SelectMany(Needs));

    /// <summary>The direct and transitive dependencies that installing a package provides.</summary>
    private static IEnumerable<string> Brings(string package) =>
        Wants(package).Concat(References(package).Where(Packages.Contains).SelectMany(Brings));

    /// <summary>A project's direct package and framework references, except build-only references.</summary>
    private static IEnumerable<string> Wants(string project) =>
        Items(project, "PackageReference", "FrameworkReference");

    private static IEnumerable<string> References(string project) =>
        Items(project, "ProjectReference")
            .Select(path =>
                Path.GetRelativePath(
                        Repository.Root,
                        Path.Combine(Repository.Root, Path.GetDirectoryName(project)!, path)
                    )
                    .Replace('\\', '/')
            );

    private static IEnumerable<string> Items(string project, params string[] kinds) =>
        XDocument
            .Parse(Repository.Read(project))
            .Descendants()
            .Where(item =>
                kinds.Contains(item.Name.LocalName)
                && item.Attribute("PrivateAssets") is null
                && item.Attribute("ReferenceOutputAssembly") is null
            )
            .Select(static item => item.Attribute("Include")!.Value);

    [GeneratedRegex(@"\]\((?!https://|#)[^)]*\)")]
    private static partial Regex NearLink();
}
