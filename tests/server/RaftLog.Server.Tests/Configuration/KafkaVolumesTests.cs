using RaftLog.Server.Configuration;
using RaftLog.Server.Configuration.DropIn;

namespace RaftLog.Server.Tests.Configuration;

/// <summary>Volumes from Compose files for Kafka images. A folder simulates the container's file system.</summary>
public sealed class KafkaVolumesTests : IDisposable
{
    private const string ImageDataDir = "/var/lib/raftlog/data";

    private readonly DirectoryInfo _root;

    public KafkaVolumesTests()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The volumes of a Linux container have Unix paths.");
        _root = Directory.CreateTempSubdirectory("raftlog-volumes-");
    }

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("/var/lib/kafka/data", "/var/lib/kafka/data")]
    [InlineData("/bitnami/kafka", "/bitnami/kafka")]
    [InlineData("/bitnami", "/bitnami/kafka")]
    public void An_unused_Kafka_volume_is_rejected_until_it_is_configured(string mount, string folder)
    {
        Mount(mount);

        Assert.Contains(
            $"set KAFKA_LOG_DIRS={folder} ",
            Assert.Single(Judge(ImageDataDir).Errors).Problem,
            StringComparison.Ordinal
        );
        Assert.Empty(Judge(folder).Errors);
    }

    [Fact]
    public void Unrelated_mounts_and_missing_mount_information_are_accepted()
    {
        Assert.Empty(Judge(ImageDataDir).Errors);
        Mount("/bitnami/kafka/config/certs");
        Assert.Empty(Judge(ImageDataDir).Errors);
    }

    [Theory]
    [InlineData("/tmp/kraft-combined-logs", true)]
    [InlineData("/database", true)]
    [InlineData(":memory:", false)]
    [InlineData("/data", false)]
    [InlineData("/data/kafka/", false)]
    [InlineData("/var/lib/raftlog/other", false)]
    public void A_configured_folder_outside_any_volume_causes_a_warning(string dataDir, bool isLost)
    {
        Mount("/data");

        var judged = Judge(dataDir);

        Assert.Empty(judged.Errors);
        Assert.Equal(
            isLost,
            judged.Warnings.Any(static warning => warning.Contains("is not on a volume", StringComparison.Ordinal))
        );
    }

    [Fact]
    public void Existing_data_in_the_image_folder_starts_with_a_warning()
    {
        Mount("/var/lib/kafka/data");
        Write("/var/lib/kafka/data/meta.properties");
        Write($"{ImageDataDir}/meta.json");

        var judged = Judge(ImageDataDir);

        Assert.Empty(judged.Errors);
        Assert.StartsWith(
            "the volume at /var/lib/kafka/data is not used",
            Assert.Single(judged.Warnings),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("/var/lib/kafka/data", "meta.properties")]
    [InlineData("/bitnami/kafka", "data/meta.properties")]
    [InlineData("/var/lib/raftlog", "meta.properties")]
    public void Kafka_data_is_rejected_whether_or_not_its_folder_is_configured(string mount, string file)
    {
        Mount(mount);
        Write($"{mount}/{file}");

        Assert.All([ImageDataDir, mount], dataDir =>
            Assert.StartsWith(
                $"{mount} contains Apache Kafka data",
                Assert.Single(Judge(dataDir).Errors).Problem,
                StringComparison.Ordinal
            )
        );
    }

    [Theory]
    [InlineData("meta.json")]
    [InlineData("state.journal")]
    public void RaftLog_data_is_not_mistaken_for_Kafka_data(string file)
    {
        Write("/var/lib/kafka/data/meta.properties");
        Write($"/var/lib/kafka/data/{file}");

        Assert.Empty(Judge("/var/lib/kafka/data").Errors);
    }

    [Theory]
    [InlineData("true", false)]
    [InlineData("false", true)]
    public void Volumes_are_checked_only_when_Kafka_variables_are_enabled(string isOn, bool isValid)
    {
        Write("/data/meta.properties");
        var file = Write("/broker.yaml");

        var read = BrokerConfiguration.Load(
            file,
            [new(KafkaVariables.Switch, isOn)],
            [$"node.dataDir={_root.FullName}/data"]
        );

        Assert.Equal(isValid, read.IsValid);
    }

    private BrokerConfiguration Judge(string dataDir) =>
        new KafkaVolumes(_root.FullName).Validate(
            new BrokerConfiguration(new BrokerOptions { Node = { DataDir = dataDir } }, [])
        );

    private void Mount(string folder) =>
        Write(
            "/proc/self/mountinfo",
            $"""
            610 520 0:52 / / rw,relatime - overlay overlay rw
            621 610 8:1 /volumes/3f9c/_data /var/lib/raftlog rw,relatime master:1 - ext4 /dev/sda1 rw
            622 610 8:1 /volumes/shop_kafka/_data {folder} rw,relatime master:1 - ext4 /dev/sda1 rw
            """
        );

    private string Write(string file, string text = "")
    {
        var path = new FileInfo(_root.FullName + file);
        path.Directory!.Create();
        File.WriteAllText(path.FullName, text);
        return path.FullName;
    }
}
