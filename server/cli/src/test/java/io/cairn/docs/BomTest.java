package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.NodeList;

/** The BOM has no parent, so Maven does not keep it consistent with the modules' POMs. */
class BomTest {
  private static final Path ROOT = Path.of("..", "..");
  private static final Path BOM = ROOT.resolve("server/bom");

  @Test
  void theBomNamesExactlyTheJarsThatArePublished() throws Exception {
    assertThat(select(BOM, "dependencyManagement/dependencies/dependency/artifactId"))
        .containsExactlyInAnyOrderElementsOf(publishedJars(ROOT));
  }

  @Test
  void theBomHasTheVersionAndTheAddressesOfTheProject() throws Exception {
    for (String path : List.of("version", "url", "scm/connection", "scm/url")) {
      assertThat(select(BOM, path)).as(path).isNotEmpty().isEqualTo(select(ROOT, path));
    }
  }

  @Test
  void theMavenRepositoryOfTheArchiveHasThePublishedJarsAndTheirParents() throws Exception {
    Path cli = ROOT.resolve("server/cli");
    List<String> shipped = select(cli, "build//publish/@artifact");
    List<String> modules = select(cli, "build//publish/@module");

    assertThat(shipped).containsAll(publishedJars(ROOT)).contains("cairn-bom");
    for (int i = 0; i < modules.size(); i++) {
      Path module = ROOT.resolve(modules.get(i));
      assertThat(select(module, "artifactId")).containsExactly(shipped.get(i));
      assertThat(select(module, "parent/artifactId")).isSubsetOf(shipped);
    }
  }

  private static List<String> publishedJars(Path module) throws Exception {
    List<String> jars = new ArrayList<>();
    if (select(module, "packaging").isEmpty()
        && !select(module, "properties/cairn.internal").contains("true")) {
      jars.addAll(select(module, "artifactId"));
    }
    for (String child : select(module, "modules/module")) {
      jars.addAll(publishedJars(module.resolve(child)));
    }
    return jars;
  }

  /** Returns the texts of the elements at a path in a module's POM. */
  private static List<String> select(Path module, String path) throws Exception {
    NodeList elements =
        (NodeList)
            XPathFactory.newDefaultInstance()
                .newXPath()
                .evaluate(
                    "/project/" + path,
                    DocumentBuilderFactory.newDefaultInstance()
                        .newDocumentBuilder()
                        .parse(module.resolve("pom.xml").toFile()),
                    XPathConstants.NODESET);
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < elements.getLength(); i++) {
      texts.add(elements.item(i).getTextContent());
    }
    return texts;
  }
}
