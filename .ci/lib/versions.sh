# The version that the steps test in addition to those of pom.xml.

previous_release=96ac7ae38 # the commit of the previous schema version
